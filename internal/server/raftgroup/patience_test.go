package raftgroup

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/shard"
)

const secondTicks = 20

// slowWrite proposes an entry, for whose write a follower is blocked for some ticks. It then takes the
// messages that have arrived meanwhile.
func (c *cluster) slowWrite(s shard.ServerID, ticks int) {
	c.block(s, func() {
		require.NoError(c.t, c.members[c.leader()].Propose([]byte("slow")))
		c.settle()
		c.tickWithout(s, ticks)
	})
	c.settle()
}

// block keeps the messages for a server back while during runs, and then puts them first on the bus.
func (c *cluster) block(s shard.ServerID, during func()) {
	var held []envelope
	c.drop = func(e envelope) bool {
		if e.to == s {
			held = append(held, e)
		}
		return e.to == s
	}
	during()
	c.drop = nil
	c.bus = append(held, c.bus...)
}

func (c *cluster) tickWithout(blocked shard.ServerID, ticks int) {
	for range ticks {
		for _, s := range c.up() {
			if s != blocked {
				c.members[s].Tick()
			}
		}
		c.settle()
	}
}

func (c *cluster) leaderStride() uint64 { return c.members[c.leader()].stride(raft.StateLeader) }

// needFollower kills followers until the majority needs all others, and returns one of those.
func (c *cluster) needFollower() shard.ServerID {
	followers := c.followers()
	for _, s := range followers[len(followers)/2:] {
		c.kill(s)
	}
	return followers[0]
}

func (c *cluster) followers() []shard.ServerID {
	return slices.DeleteFunc(c.up(), func(s shard.ServerID) bool { return s == c.leader() })
}

// toleratedTicks is the longest silence after which no leader steps down.
const toleratedTicks = ElectionTicks - 1

func TestLeaderWaitsForASlowFollowerAndKeepsItsHeartbeats(t *testing.T) {
	c := newCluster(t, 3).boot()
	leader := c.members[c.leader()]
	slow := c.needFollower()
	c.slowWrite(slow, toleratedTicks)
	c.slowWrite(slow, secondTicks)

	// Every tick still has a heartbeat, although no follower answers for two seconds.
	for range 2 * secondTicks {
		leader.Tick()
		leader.Turn(leader.apply)
		require.True(t, c.sendsType(leader.output.Take(), raftpb.MsgHeartbeat))
		leader.Persisted(leader.apply)
		leader.output.Take()
	}

	// A leader without a majority steps down in the end.
	c.cut[c.leader()] = true
	c.tick(2 * maxStride * ElectionTicks)
	require.False(t, leader.IsLeader())
}

func TestPatienceLastsAsLongAsTheSlowness(t *testing.T) {
	c := newCluster(t, 3).boot()
	leader := c.members[c.leader()]
	slow := c.needFollower()
	write := func(followerTicks int) {
		leader.Synced(1e6)
		c.slowWrite(slow, followerTicks)
	}
	write(toleratedTicks)

	// Slow writes keep the stride, and so does a minute without writes.
	for range 30 {
		write(secondTicks)
		require.EqualValues(t, 6, c.leaderStride())
	}
	c.tick(60 * secondTicks)
	require.EqualValues(t, 6, c.leaderStride())

	// Half a minute of fast writes ends it.
	for range 30 {
		write(0)
		c.tick(secondTicks)
	}
	require.EqualValues(t, 1, c.leaderStride())
}

func TestAbsenceIsNotSlowness(t *testing.T) {
	propose := func(c *cluster) { require.NoError(c.t, c.members[c.leader()].Propose([]byte("missed"))) }
	for name, absent := range map[string]func(c *cluster, s shard.ServerID){
		"a restart": func(c *cluster, s shard.ServerID) {
			c.kill(s)
			propose(c)
			c.tick(toleratedTicks - 1)
			c.start(s)
		},
		"a partition": func(c *cluster, s shard.ServerID) {
			c.cut[s] = true
			propose(c)
			c.tick(toleratedTicks - 1)
			delete(c.cut, s)
		},
		"a long pause": func(c *cluster, s shard.ServerID) { c.slowWrite(s, maxWaitTicks+1) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3).boot()
			leader := c.members[c.leader()]
			absent(c, c.needFollower())
			c.waitLeader()
			c.commit()
			c.tick(5)
			c.wantAppliedOnce()
			require.EqualValues(t, 1, leader.stride(raft.StateLeader))
		})
	}
}

// stallTicks is the length of a follower's stall: 3 s.
const stallTicks = 3 * secondTicks

func TestLeaderWaitsOnlyForAFollowerThatItsMajorityNeeds(t *testing.T) {
	for name, x := range map[string]struct {
		servers, dead int
		wantStride    uint64
	}{
		"all three are up":     {3, 0, 1},
		"one of three is dead": {3, 1, maxStride},
		"one of five is dead":  {5, 1, 1},
		"two of five are dead": {5, 2, maxStride},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, x.servers).boot()
			leader, followers := c.members[c.leader()], c.followers()
			for _, s := range followers[1:][:x.dead] {
				c.kill(s)
			}
			c.slowWrite(followers[0], stallTicks)
			require.Equal(t, x.wantStride, leader.stride(raft.StateLeader))
		})
	}
}

// In a busy cluster, the late response also covers entries that are too new to be committed.
func TestStalledFollowerIsNotNeededForBeingFirstWithTheNewestEntry(t *testing.T) {
	c := newCluster(t, 3).boot()
	leader, followers := c.members[c.leader()], c.followers()
	c.block(followers[0], func() {
		c.commit()
		c.tickWithout(followers[0], stallTicks)
	})
	c.block(followers[1], c.commit)
	require.EqualValues(t, 1, leader.stride(raft.StateLeader))
}

func TestPreVotesOfADeafFollowerDoNotHideASlowOne(t *testing.T) {
	c := newCluster(t, 3).boot()
	leader, followers := c.members[c.leader()], c.followers()
	slow, deaf := followers[0], followers[1]
	c.block(slow, func() {
		hold := c.drop
		c.drop = func(e envelope) bool { return hold(e) || e.to == deaf }
		require.NoError(t, leader.Propose([]byte("slow")))
		c.settle()
		for range toleratedTicks {
			require.NoError(t, c.members[deaf].node.Campaign())
			c.tickWithout(slow, 1)
		}
	})
	c.settle()
	require.EqualValues(t, 3, leader.stride(raft.StateLeader))
}

func TestStallsOfOneFollowerDoNotDelayAFailover(t *testing.T) {
	// A follower campaigns within two timeouts. It needs a second attempt if the other one has not
	// quite missed its leader for one timeout.
	const electedTicks = 3 * ElectionTicks
	for name, x := range map[string]struct {
		fail  func(c *cluster, leader shard.ServerID)
		ticks int
	}{
		"the leader crashes": {(*cluster).kill, electedTicks},
		"the leader is deaf": {func(c *cluster, leader shard.ServerID) {
			c.drop = func(e envelope) bool { return e.to == leader }
		}, 2*ElectionTicks + electedTicks},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3).boot()
			leader, followers := c.leader(), c.followers()
			for range 2 {
				c.slowWrite(followers[0], stallTicks)
				c.members[followers[0]].Synced(stallTicks * tickNs)
			}
			c.tick(secondTicks)

			x.fail(c, leader)
			c.tick(x.ticks)
			require.Equal(t, followers[1], c.leader())
		})
	}
}

func TestSlowFollowerGrantsPreVotesAfterTheOrdinaryTimeout(t *testing.T) {
	c := newCluster(t, 3).boot()
	leader, followers := c.members[c.leader()], c.followers()
	slow, rival := c.members[followers[0]], c.members[followers[1]]
	slow.Synced(StallNs)
	slow.Synced(StallNs)
	c.tick(secondTicks)
	campaign := func(m *member) {
		require.NoError(t, m.node.Campaign())
		c.settle()
	}

	// The leader is silent for just under a timeout, and stays.
	for range toleratedTicks {
		slow.Tick()
	}
	campaign(rival)
	require.True(t, leader.IsLeader())

	// It steps down. Its own pre-vote, which nobody can answer, is no sign of a leader.
	c.drop = func(e envelope) bool { return e.to == ServerOf(leader.id) || e.from == ServerOf(leader.id) }
	for leader.IsLeader() {
		leader.Tick()
		c.settle()
	}
	c.drop = func(e envelope) bool { return e.to == ServerOf(leader.id) }
	campaign(leader)
	slow.Tick()
	campaign(rival)
	require.True(t, rival.IsLeader())
}

// Raft's own timeout is below 2*ElectionTicks.
func TestSplitVoteIsRepeatedWithinTheOrdinaryTimeout(t *testing.T) {
	c := newCluster(t, 3).boot()
	c.kill(c.leader())
	for range 5 {
		// Both followers campaign at the same moment, and each refuses the other.
		for _, s := range c.up() {
			require.NoError(t, c.members[s].node.ForgetLeader())
			require.NoError(t, c.members[s].node.Campaign())
			c.members[s].Synced(5e6)
		}
		c.settle()
		require.Zero(t, c.leader(), "setup: the vote was not split")
	}

	term := c.members[c.up()[0]].Term()
	c.tick(2*ElectionTicks - 1)
	require.Greater(t, c.members[c.up()[0]].Term(), term)
	for _, s := range c.up() {
		require.EqualValues(t, 1, c.members[s].stride(raft.StateCandidate))
	}
}

func TestSplitVoteOnASlowNetworkHasAWinner(t *testing.T) {
	c := newCluster(t, 3).boot()
	c.kill(c.leader())
	low, high := c.members[c.up()[0]], c.members[c.up()[1]]

	// Both campaign, and get their refusals after 400 ms.
	var held []envelope
	c.drop = func(e envelope) bool {
		late := c.sendsType(Output{Sends: []Send{{Message: e.m}}}, raftpb.MsgVoteResp)
		if late {
			held = append(held, e)
		}
		return late
	}
	for _, m := range []*member{low, high} {
		require.NoError(t, m.node.ForgetLeader())
		require.NoError(t, m.node.Campaign())
	}
	c.settle()
	c.tick(8)
	c.drop = nil
	c.bus = held
	c.settle()

	// The timeouts of the two no longer overlap.
	require.GreaterOrEqual(t, high.stride(raft.StateCandidate), 2*low.stride(raft.StateCandidate))
}

func TestFollowerWaitsLongerOnlyAfterRepeatedSlowSyncs(t *testing.T) {
	c := newCluster(t, 3).boot()
	follower := c.members[c.followers()[0]]

	follower.Synced(StallNs)
	require.EqualValues(t, 1, follower.stride(raft.StateFollower))
	follower.Synced(1e9)
	require.EqualValues(t, 3, follower.stride(raft.StateFollower))
	for range syncWindow {
		follower.Synced(1e6)
	}
	require.EqualValues(t, 1, follower.stride(raft.StateFollower))
}
