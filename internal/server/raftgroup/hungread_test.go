package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// hangFor lets a read hang on some servers, and returns how often the leader has changed.
func (c *cluster) hangFor(ticks int, hangs func(shard.ServerID) bool) (changes int) {
	for range ticks {
		before := c.leader()
		for _, s := range c.up() {
			var longest uint64
			if hangs(s) {
				longest = HungReadTicks
			}
			c.members[s].SetLongestRead(longest)
		}
		c.tick(1)
		if c.leader() != before {
			changes++
		}
	}
	return changes
}

func TestLeaderDoesNotHandOverToAFollowerWhoseReadHangs(t *testing.T) {
	c := newCluster(t, 3).boot()
	healthy := (c.leader()+1)%3 + 1
	other := c.leader()%3 + 1
	c.hangFor(5, func(s shard.ServerID) bool { return s == other })
	c.hangFor(10, func(s shard.ServerID) bool { return s != healthy })
	require.Equal(t, healthy, c.leader())
}

func TestLeadershipDoesNotCircleIfEveryLeadersReadHangs(t *testing.T) {
	c := newCluster(t, 3).boot()
	changes := c.hangFor(10*retryDamagedTicks, func(s shard.ServerID) bool { return s == c.leader() })
	require.Equal(t, 2, changes)
}

func TestHungReadIsReportedForAWhile(t *testing.T) {
	c := newCluster(t, 1).boot()
	m := c.members[1]
	m.SetLongestRead(HungReadTicks - 1)
	require.Zero(t, m.StalledReadTicks())

	// The read goes on, and then returns.
	m.SetLongestRead(HungReadTicks + 5)
	c.hangFor(hungShownTicks, func(shard.ServerID) bool { return false })
	require.False(t, m.ReadHangs())
	require.Equal(t, uint64(HungReadTicks+5), m.StalledReadTicks())

	c.hangFor(2, func(shard.ServerID) bool { return false })
	require.Zero(t, m.StalledReadTicks())
}
