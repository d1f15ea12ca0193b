package raftgroup

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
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

// needFollower kills followers until the majority needs all others, and returns one of those.
func (c *cluster) needFollower() shard.ServerID {
	followers := c.followers()
	for _, s := range followers[len(followers)/2:] {
		c.kill(s)
	}
	return followers[0]
}

func (c *cluster) followers() []shard.ServerID { return c.others(c.leader()) }

func (c *cluster) others(than shard.ServerID) []shard.ServerID {
	return slices.DeleteFunc(c.up(), func(s shard.ServerID) bool { return s == than })
}

// toleratedTicks is the longest silence after which no leader steps down.
const toleratedTicks = ElectionTicks - 1

// stallTicks is the length of a follower's stall: 3 s.
const stallTicks = 3 * secondTicks

func TestLeaderWithoutAMajorityStepsDown(t *testing.T) {
	for name, x := range map[string]struct{ stallTicks, waitTicks int }{
		"no follower was slow":   {0, 0},
		"a follower has stalled": {secondTicks, waitSyncs * secondTicks},
		"the wait has a limit":   {maxWaitTicks, maxWaitTicks},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3).boot()
			leader := c.members[c.leader()]
			c.slowWrite(c.followers()[0], x.stallTicks)

			c.cut[c.leader()] = true
			c.tick(x.waitTicks)
			require.True(t, leader.IsLeader())
			c.tick(2 * ElectionTicks)
			require.False(t, leader.IsLeader())
		})
	}
}

func TestSilentLeaderResumesAfterAPartition(t *testing.T) {
	c := newCluster(t, 3).boot()
	leader := c.members[c.leader()]
	c.slowWrite(c.followers()[0], stallTicks)
	follower := c.needFollower()
	term := leader.Term()

	// The follower has no heartbeat to answer, and the entry is never sent.
	c.cut[follower] = true
	c.tick(2 * ElectionTicks)
	require.NoError(t, leader.Propose([]byte("held back")))
	c.settle()
	delete(c.cut, follower)

	c.tick(2*ElectionTicks + 2)
	require.Contains(t, leader.data, "held back")
	require.Equal(t, term, leader.Term())
}

func TestEntriesOfADeafLeaderDoNotKeepItsFollowers(t *testing.T) {
	c := newCluster(t, 3).boot()
	deaf := c.leader()
	c.slowWrite(c.followers()[0], stallTicks)
	c.drop = func(e envelope) bool { return e.to == deaf }
	term := c.members[deaf].Term()

	for range 4 * ElectionTicks {
		require.NoError(t, c.members[deaf].Propose([]byte("unconfirmed")))
		c.tick(1)
	}
	require.Greater(t, c.members[c.others(deaf)[0]].Term(), term)
}

func TestHandoverToADeadFollowerEnds(t *testing.T) {
	c := newCluster(t, 3).boot()
	leader, followers := c.members[c.leader()], c.followers()
	c.slowWrite(followers[0], secondTicks)
	successor := c.members[followers[1]].id
	c.kill(followers[1])

	leader.node.TransferLeader(successor)
	c.tick(waitSyncs*secondTicks + ElectionTicks)
	c.commit()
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

	// Slow writes keep the estimate, and so does a minute without writes.
	for range 30 {
		write(secondTicks)
		require.EqualValues(t, secondTicks, leader.slowVoters.silentTicks)
	}
	c.tick(60 * secondTicks)
	require.EqualValues(t, secondTicks, leader.slowVoters.silentTicks)

	// Half a minute of fast writes ends it.
	for range 30 {
		write(0)
		c.tick(secondTicks)
	}
	require.LessOrEqual(t, waitSyncs*leader.slowVoters.silentTicks, uint64(ElectionTicks))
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
			require.LessOrEqual(t, leader.slowVoters.silentTicks, uint64(1))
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

// splitVote lets the followers of a dead leader campaign at the same moment, so that each refuses the
// other.
func (c *cluster) splitVote() {
	c.kill(c.leader())
	for _, s := range c.up() {
		require.NoError(c.t, c.members[s].node.ForgetLeader())
		require.NoError(c.t, c.members[s].node.Campaign())
	}
	c.settle()
	require.Zero(c.t, c.leader(), "setup: the vote was not split")
}

// Raft's own timeout is below 2*ElectionTicks.
func TestSplitVoteIsRepeatedByOneRivalWithinTheOrdinaryTimeout(t *testing.T) {
	c := newCluster(t, 3).boot()
	c.tick(secondTicks)
	c.splitVote()
	low := c.up()[0]

	// The rival with the higher id would be elected if it tried.
	c.tickWithout(low, 2*ElectionTicks)
	require.Zero(t, c.leader())

	c.tick(2*ElectionTicks - 1)
	require.Equal(t, low, c.leader())
}

func TestCandidateTriesAgainIfItsRequestIsLost(t *testing.T) {
	c := newCluster(t, 3).boot()
	c.tick(secondTicks)
	leader, followers := c.leader(), c.followers()
	candidate, voter := followers[0], followers[1]

	// The voter misses an entry, so only the candidate can win.
	c.cut[voter] = true
	c.commit()
	c.kill(leader)
	delete(c.cut, voter)
	lost := false
	c.drop = func(e envelope) bool {
		isRequest := c.sendsType(Output{Sends: []Send{{Message: e.m}}}, raftpb.MsgVote)
		lost = lost || isRequest
		return isRequest
	}
	for i := 0; !lost; i++ {
		require.Less(t, i, 4*ElectionTicks, "setup: no request for a vote")
		c.tick(1)
	}
	c.drop = nil

	// The voter's first pre-vote tells it the term, and its second ends the candidate's wait.
	c.tick(3 * 2 * ElectionTicks)
	require.Equal(t, candidate, c.leader())
}

func TestFollowerWaitsLongerOnlyAfterRepeatedSlowSyncs(t *testing.T) {
	c := newCluster(t, 3).boot()
	follower := c.members[c.followers()[0]]
	waits := func() bool { return follower.waiting(new(follower.node.BasicStatus())) }

	follower.Synced(StallNs)
	require.False(t, waits())
	follower.Synced(1e9)
	require.True(t, waits())
	for range syncWindow {
		follower.Synced(1e6)
	}
	require.False(t, waits())
}
