package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/shard"
)

const secondTicks = 20

// slowWrite commits an entry, for whose write a follower is blocked for some ticks. It then takes the
// messages that have arrived meanwhile.
func (c *cluster) slowWrite(s shard.ServerID, ticks int) {
	var held []envelope
	c.drop = func(e envelope) bool {
		if e.to == s {
			held = append(held, e)
		}
		return e.to == s
	}
	c.commit()
	c.tickWithout(s, ticks)
	c.drop = nil
	c.bus = held
	c.settle()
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

// aFollower returns the server after the leader.
func (c *cluster) aFollower() shard.ServerID { return c.leader()%3 + 1 }

func TestLeaderWaitsForASlowFollowerAndKeepsItsHeartbeats(t *testing.T) {
	c := newCluster(t, 3).boot()
	leader := c.members[c.leader()]
	c.slowWrite(c.aFollower(), secondTicks)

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
	write := func(followerTicks int) {
		leader.Synced(1e6)
		c.slowWrite(c.aFollower(), followerTicks)
	}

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
	for name, absent := range map[string]func(c *cluster, s shard.ServerID){
		"a restart": func(c *cluster, s shard.ServerID) {
			c.kill(s)
			c.commit()
			c.tick(2 * secondTicks)
			c.start(s)
		},
		"a partition": func(c *cluster, s shard.ServerID) {
			c.cut[s] = true
			c.commit()
			c.tick(2 * secondTicks)
			delete(c.cut, s)
		},
		"a long pause": func(c *cluster, s shard.ServerID) { c.slowWrite(s, maxWaitTicks+1) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3).boot()
			absent(c, c.aFollower())
			c.tick(5)
			c.wantAppliedOnce()
			require.EqualValues(t, 1, c.leaderStride())
		})
	}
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
	follower := c.members[c.aFollower()]

	follower.Synced(StallNs)
	require.EqualValues(t, 1, follower.stride(raft.StateFollower))
	follower.Synced(1e9)
	require.EqualValues(t, 3, follower.stride(raft.StateFollower))
	for range syncWindow {
		follower.Synced(1e6)
	}
	require.EqualValues(t, 1, follower.stride(raft.StateFollower))
}
