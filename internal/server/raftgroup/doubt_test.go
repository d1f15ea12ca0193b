package raftgroup

import (
	"errors"
	"slices"
	"strings"
	"testing"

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
	if err := c.logs[s].Append(hs, entries); err != nil {
		c.t.Fatal(err)
	}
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
		if note := c.members[s].Note(); note != "" {
			c.t.Errorf("server %s %s", s, note)
		}
	}
	if len(c.fatal)+len(c.doubts) > 0 {
		c.t.Errorf("exits %v, doubts %v", c.fatal, c.doubts)
	}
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
			c.tick(200)
			g := c.members[damaged]
			if c.leader() != 0 || !slices.Equal(g.Awaited(), absent) || !strings.Contains(g.Note(), "raftbank abandon "+absent[0].String()) {
				t.Fatalf("%d servers: leader %s, awaited %v, note %q", servers, c.leader(), g.Awaited(), g.Note())
			}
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
	if c.members[follower].LogInDoubt() {
		t.Error("the follower is still in doubt")
	}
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
	if !g.LogInDoubt() {
		t.Fatal("a delayed report has ended the doubt")
	}
}

func TestDoubtWaitsForTheVotersOfTheNewestLog(t *testing.T) {
	c, damaged, _ := loseLastCopy(t, 3, 1)
	d := c.members[damaged].doubt
	newest := d.disk.entryAt(d.disk.lastIndex())
	newest.Index += 2
	added := RaftID(4, 1)
	for _, id := range c.founders() {
		d.noteReport(id, logReport{term: d.term + 1, last: newest, voters: append(c.founders(), added)})
	}
	before := d.covers(newest)
	d.noteReport(added, logReport{term: d.term + 1})
	if before || !d.covers(newest) {
		t.Fatalf("covered: %v without the added server, %v with it", before, d.covers(newest))
	}
}

func TestAbandonRemovesAbsentVoters(t *testing.T) {
	for _, servers := range []int{3, 5} {
		c, _, absent := loseLastCopy(t, servers, 1)
		c.tick(2 * doubtTicks)
		for _, s := range c.up() {
			if c.members[s].Abandon(absent) {
				t.Fatal("removed without a leader")
			}
		}
		c.waitLeader()
		c.wantWarning(true)
		c.members[c.leader()].Abandon(absent)
		c.commit()
		if !c.members[c.leader()].Abandon(absent) {
			t.Fatalf("%d servers: the voters are still %x", servers, c.members[c.leader()].Members().Voters)
		}
		c.start(absent[0])
		c.tick(4 * ElectionTicks)
		if err := c.fatal[absent[0]]; !errors.Is(err, ErrReplaced) {
			t.Fatalf("the abandoned server has returned with %v", err)
		}
		c.commit()
		for _, s := range absent {
			c.answer(c.leader(), s, &wire.Probe{Shard: 1, Server: s, Incarnation: 7, State: wire.ReplicaJoining})
			if _, err := c.members[c.leader()].Replace(s, 1, false); err != nil {
				t.Errorf("replacing server %s: %v", s, err)
			}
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
	if voters := c.members[all[0]].Members().Voters; len(voters) != 3 {
		t.Fatalf("the voters are %x", voters)
	}
}
