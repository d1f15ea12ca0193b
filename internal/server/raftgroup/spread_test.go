package raftgroup

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func TestPreferredLeadersSpreadOverSharedHosts(t *testing.T) {
	// In a layout, each word is a cluster and each letter is the host of one of its servers. For
	// example, "abc def" is two clusters of three servers on six hosts.
	for layout, want := range map[string][]shard.ServerID{
		"abc abc abc":     {1, 5, 9},
		"abc abc abc abc": {1, 5, 9, 10},
		"abc cAb bca":     {1, 4, 7},
		"abc def abc":     {1, 0, 8},
		"abc":             {0},
		"aaa aaa":         {0, 0},
	} {
		var top shard.Topology
		id := shard.ServerID(0)
		for i, hosts := range strings.Fields(layout) {
			c := shard.Cluster{Shard: shard.ID(i + 1)}
			for _, host := range hosts {
				id++
				c.Servers = append(c.Servers, shard.Server{ID: id, Addr: fmt.Sprintf("[2001:db8::%c]:%d", host, 9000+id)})
			}
			top.Clusters = append(top.Clusters, c)
		}
		var got []shard.ServerID
		for _, c := range top.Clusters {
			got = append(got, PreferredLeader(&top, c.Shard))
		}
		require.Equal(t, want, got, layout)
	}
}

// preferFor is syncFor in a cluster that has a preferred leader, whose syncs take preferredMs.
func (c *cluster) preferFor(ticks int, preferred shard.ServerID, preferredMs int64) {
	for range ticks {
		for _, s := range c.up() {
			c.members[s].YieldTo(preferred)
		}
		c.syncFor(1, func(s shard.ServerID) int64 {
			if s == preferred {
				return preferredMs
			}
			return 1
		})
	}
}

func TestLeadershipMovesOnlyToAFitPreferredServer(t *testing.T) {
	for name, x := range map[string]struct {
		ms      int64
		prepare func(c *cluster, s shard.ServerID)
		moves   bool
	}{
		"healthy":        {ms: 5, moves: true},
		"slow":           {ms: 200},
		"clearly slower": {ms: 30},
		"full":           {ms: 1, prepare: func(c *cluster, s shard.ServerID) { c.members[s].SetDisk(1<<20, 1<<30) }},
		"damaged":        {ms: 1, prepare: func(c *cluster, s shard.ServerID) { c.members[s].SetRepairing(true) }},
		"indexing":       {ms: 1, prepare: func(c *cluster, s shard.ServerID) { c.members[s].SetIndexing(true) }},
		"cut off":        {ms: 1, prepare: func(c *cluster, s shard.ServerID) { c.cut[s] = true }},
	} {
		c := newCluster(t, 3).boot()
		first := c.leader()
		preferred := first%3 + 1
		if x.prepare != nil {
			x.prepare(c, preferred)
		}

		// Leadership moves only after the preferred server has been fit for steadyFitTicks.
		c.preferFor(steadyFitTicks-1, preferred, x.ms)
		require.Equal(t, first, c.leader(), "%s: the leader has changed too early", name)
		c.preferFor(steadyFitTicks, preferred, x.ms)
		attempted := c.members[first].Counters["spreading_handovers"] > 0
		require.Equal(t, x.moves, c.leader() == preferred, name)
		require.Equal(t, x.moves, attempted, name)
		c.commit()
	}
}

func TestSpreadingDoesNotUndoAHandoverFromASlowDisk(t *testing.T) {
	c := newCluster(t, 3).boot()
	preferred := c.leader()
	c.preferFor(100, preferred, 200)
	c.preferFor(cooldownTicks-100, preferred, 1) // it is fast as a follower
	require.NotEqual(t, preferred, c.leader(), "the slow server leads during its cooldown")
	c.preferFor(2*steadyFitTicks, preferred, 1)
	require.Equal(t, preferred, c.leader(), "the server does not lead again after its cooldown")
}

func TestRepeatedSpreadingBacksOff(t *testing.T) {
	var s spread
	var minutes []uint64
	for now := range uint64(maxSpreadPauseTicks) {
		if s.due(now, true) {
			s.attempted(now)
			minutes = append(minutes, now/firstSpreadPauseTicks)
		}
	}
	require.Equal(t, []uint64{0, 1, 5, 21, 85, 341, 1365}, minutes)

	// After some quiet days, the pause is short again.
	s.attempted(4 * maxSpreadPauseTicks)
	require.Equal(t, uint64(firstSpreadPauseTicks), s.pauseTicks)
}
