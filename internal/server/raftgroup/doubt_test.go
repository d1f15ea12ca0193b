package raftgroup

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// leaderFirst returns the running servers, beginning with the leader.
func (c *cluster) leaderFirst() []shard.ServerID {
	leader := c.leader()
	return append([]shard.ServerID{leader}, slices.DeleteFunc(c.up(), func(s shard.ServerID) bool { return s == leader })...)
}

// discard removes entries from the end of a server's log, and restarts the server in doubt (see
// cluster.doubts). lost is the number of entries; 0 imitates a torn write.
func (c *cluster) discard(s shard.ServerID, lost uint64) {
	hs, _, _ := c.logs[s].InitialState()
	last, _ := c.logs[s].LastIndex()
	entries, _ := c.logs[s].Entries(1, last-lost+1, 1<<30)
	hs.Commit = new(min(hs.GetCommit(), last-lost))
	c.logs[s] = newMemoryLog()
	require.NoError(c.t, c.logs[s].Append(hs, entries))
	c.doubts[s] = hs.GetTerm()
	c.start(s)
	for _, peer := range c.up() {
		if peer != s {
			c.bus = append(c.bus, envelope{s, peer, c.members[s].probe()})
		}
	}
}

// wantRecovered checks that the cluster has a leader and every committed entry, and that no server
// is in doubt, has raised an alarm or has exited.
func (c *cluster) wantRecovered() {
	c.t.Helper()
	c.tick(4 * doubtTicks)
	c.waitLeader()
	c.commit()
	c.tick(3)
	c.wantAppliedOnce()
	for _, s := range c.up() {
		require.Empty(c.t, c.members[s].Note(), "server %s", s)
	}
	require.Empty(c.t, c.fatal)
	require.Empty(c.t, c.doubts)
}

// loseLastCopy commits an entry on a bare majority. One of those servers then loses it, and the others go down.
func loseLastCopy(t *testing.T, servers, victim int) (c *cluster, damaged shard.ServerID, absent []shard.ServerID) {
	c = newCluster(t, servers).boot()
	all := c.leaderFirst()
	for _, s := range all[servers/2+1:] {
		c.cut[s] = true
	}
	c.commit()
	for _, s := range all[:servers/2+1] {
		c.kill(s)
	}
	clear(c.cut)
	damaged = all[victim]
	c.discard(damaged, 1)
	absent = slices.Delete(all[:servers/2+1], victim, victim+1)
	slices.Sort(absent)
	return c, damaged, absent
}

func TestClusterWaitsForTheLastCopy(t *testing.T) {
	for _, servers := range []int{3, 5} {
		for victim := range 2 { // the leader, or a follower
			c, damaged, absent := loseLastCopy(t, servers, victim)

			// No leader is elected. The damaged server names the servers that it waits for.
			c.tick(200)
			g := c.members[damaged]
			require.Zero(t, c.leader(), "%d servers", servers)
			require.Equal(t, absent, g.Awaited(), "%d servers", servers)
			require.Contains(t, g.Note(), "raftbank abandon "+absent[0].String(), "%d servers", servers)

			// When they return, nothing is lost.
			for _, s := range absent {
				c.start(s)
			}
			c.wantRecovered()
			c.wantWarning(false)
		}
	}
}

func TestClusterRecoversWhenAllLogsAreTorn(t *testing.T) {
	for _, servers := range []int{1, 3, 5} {
		c := newCluster(t, servers).boot()
		c.commit()
		for _, s := range c.up() {
			c.discard(s, 0)
		}
		c.wantRecovered()
		c.wantWarning(true)
	}
}

func TestOneLogDamagedAndTheOthersTorn(t *testing.T) {
	c, damaged, _ := loseLastCopy(t, 3, 1)
	for _, s := range c.shard.Servers {
		if s.ID != damaged {
			c.discard(s.ID, 0)
		}
	}
	c.wantRecovered()
}

func TestFollowerInDoubtRejoinsWithoutAnOutage(t *testing.T) {
	c := newCluster(t, 3).boot()
	c.commit()
	follower := c.leaderFirst()[1]
	c.discard(follower, 1)
	for range ElectionTicks {
		c.tick(1)
		c.commit()
	}
	require.False(t, c.members[follower].LogInDoubt(), "the follower is still in doubt")
	c.wantRecovered()
}

func TestSurvivingLeaderNeedsNoThirdServer(t *testing.T) {
	c := newCluster(t, 3).boot()
	all := c.leaderFirst()
	c.kill(all[2])
	c.commit()
	c.discard(all[1], 1)
	c.wantRecovered()
	c.wantWarning(false)
}

// A server's doubt must end even if its peers ignore its requests. Earlier releases neither hand
// over leadership nor send a report when asked.
func TestDoubtEndsWithoutAnswersToItsRequests(t *testing.T) {
	for torn := 1; torn <= 2; torn++ {
		c := newCluster(t, 3).boot()
		c.drop = func(l envelope) bool {
			frame, ok := c.copied(l.m).(*wire.Raft)
			if !ok {
				return false
			}
			m, _ := decodeRaft(frame.Messages[0], frame.From, frame.To)
			return m.GetType() == msgAskReport
		}
		c.commit()
		for _, s := range c.leaderFirst()[1:][:torn] {
			c.discard(s, 0)
		}
		c.wantRecovered()
	}
}

func TestReportFromTheDoubtedTermDoesNotCount(t *testing.T) {
	c, damaged, absent := loseLastCopy(t, 3, 1)
	c.tick(doubtTicks)
	g := c.members[damaged]

	// The absent server sent this before it had the entry.
	g.doubt.admit(&raftpb.Message{Type: raftpb.MsgPreVote.Enum(), From: &c.founders()[absent[0]-1], Term: new(g.doubt.term + 1)})
	c.tick(doubtTicks)
	require.True(t, g.LogInDoubt(), "a delayed report has ended the doubt")
}

func TestDoubtWaitsForTheVotersOfTheNewestLog(t *testing.T) {
	c, damaged, _ := loseLastCopy(t, 3, 1)
	d := c.members[damaged].doubt
	newest := d.disk.entryAt(d.disk.lastIndex())
	newest.Index += 2

	// All founders report a newer log, which has a fourth voter.
	added := RaftID(4, 1)
	for _, id := range c.founders() {
		d.noteReport(id, logReport{term: d.term + 1, last: newest, voters: append(c.founders(), added)})
	}
	require.False(t, d.covers(newest))

	// That voter has to report too.
	d.noteReport(added, logReport{term: d.term + 1})
	require.True(t, d.covers(newest))
}

func TestAbandonRemovesAbsentVoters(t *testing.T) {
	for _, servers := range []int{3, 5} {
		c, _, absent := loseLastCopy(t, servers, 1)
		c.tick(2 * doubtTicks)

		// Abandoning the absent servers allows an election, with a warning of a possible loss.
		for _, s := range c.up() {
			require.False(t, c.members[s].Abandon(absent), "removed without a leader")
		}
		c.waitLeader()
		c.wantWarning(true)

		// The leader removes them.
		c.members[c.leader()].Abandon(absent)
		c.commit()
		require.True(t, c.members[c.leader()].Abandon(absent), "%d servers: the voters are still %x", servers, c.members[c.leader()].Members().Voters)

		// An abandoned server cannot return, but it can be replaced.
		c.start(absent[0])
		c.tick(4 * ElectionTicks)
		require.ErrorIs(t, c.fatal[absent[0]], ErrReplaced, "%d servers", servers)
		c.commit()
		for _, s := range absent {
			c.answer(c.leader(), s, &wire.Probe{Shard: 1, Server: s, Incarnation: 7, State: wire.ReplicaJoining})
			_, err := c.members[c.leader()].Replace(s, 1, false)
			require.NoError(t, err, "replacing server %s", s)
		}
	}
}

func TestAbandonLeavesAWorkingClusterAlone(t *testing.T) {
	c := newCluster(t, 3).boot()
	all := c.leaderFirst()
	c.kill(all[2])
	c.tick(2 * aliveTicks)
	c.members[all[0]].Abandon(all[2:])
	c.tick(ElectionTicks)
	require.Len(t, c.members[all[0]].Members().Voters, 3)
}
