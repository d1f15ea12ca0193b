package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// syncFor gives every server one sync per tick, and returns how often the leader has changed.
func (c *cluster) syncFor(ticks int, ms func(shard.ServerID) int64) (changes int) {
	for range ticks {
		before := c.leader()
		for _, s := range c.up() {
			if took := ms(s); took > 0 {
				c.members[s].Synced(took * 1e6)
			}
		}
		c.tick(1)
		if c.leader() != before {
			changes++
		}
	}
	return changes
}

func TestSlowLeaderHandsOverOnlyToAClearlyFasterFollower(t *testing.T) {
	for name, x := range map[string]struct {
		// ms has the sync times of the leader and the next two servers; 0 means not measured.
		ms      [3]int64
		prepare func(c *cluster, next shard.ServerID)
		want    shard.ServerID // index into ms
	}{
		"the fastest takes over": {ms: [3]int64{200, 9, 4}, want: 2},
		"one is fast":            {ms: [3]int64{200, 4, 200}, want: 1},
		"all are slow":           {ms: [3]int64{900, 150, 200}},
		"only somewhat faster":   {ms: [3]int64{200, 70, 90}},
		"the leader is not slow": {ms: [3]int64{40, 1, 1}},
		"not measured":           {ms: [3]int64{200, 0, 0}},
		"the fast one is full": {ms: [3]int64{200, 4, 200},
			prepare: func(c *cluster, s shard.ServerID) { c.members[s].SetDisk(1<<20, 1<<30) }},
		"the fast one is cut off": {ms: [3]int64{200, 4, 200},
			prepare: func(c *cluster, s shard.ServerID) { c.cut[s] = true }},
		"the leader is needed for a majority": {ms: [3]int64{200, 4, 4},
			prepare: func(c *cluster, s shard.ServerID) { c.kill(s) }},
	} {
		c := newCluster(t, 3).boot()
		first := c.leader()
		place := func(s shard.ServerID) shard.ServerID { return (s + 3 - first) % 3 }

		// All disks are fast at first, and then take the times in the table.
		c.syncFor(20, func(s shard.ServerID) int64 { return min(x.ms[place(s)], 1) })
		if x.prepare != nil {
			x.prepare(c, first%3+1)
		}
		c.syncFor(100, func(s shard.ServerID) int64 { return x.ms[place(s)] })
		attempts := c.members[first].Counters["slow_disk_handovers"]
		require.Equal(t, x.want, place(c.leader()), name)
		require.Equal(t, uint64(min(x.want, 1)), attempts, name)
		c.commit()
	}
}

func TestLeadershipDoesNotCircleIfLeadingIsSlow(t *testing.T) {
	c := newCluster(t, 3).boot()
	changes := c.syncFor(2*retryYieldTicks, func(s shard.ServerID) int64 {
		if s == c.leader() {
			return 200
		}
		return 4
	})

	// Each other server tries once, and then all three are in cooldown.
	require.Equal(t, 2, changes)
	for _, s := range c.up() {
		require.False(t, c.members[c.leader()].FitToLead(s), "server %s is fit to lead", s)
	}
	c.tick(cooldownTicks)
	for _, s := range c.up() {
		require.True(t, c.members[c.leader()].FitToLead(s), "server %s is not fit to lead after its cooldown", s)
	}
}

func TestSlowAndStalledSyncsAreReportedOnce(t *testing.T) {
	c := newCluster(t, 1).boot()
	m := c.members[1]
	for _, step := range []struct {
		syncs             int
		ms, median, stall int64
		logs              string
	}{
		{syncs: 30, ms: 200, median: 200, logs: "the disk is slow"},
		{syncs: 30, ms: 4, logs: "no longer slow"},
		{syncs: 1, ms: 12_000, stall: 12_000, logs: "has stalled"},
	} {
		for range step.syncs {
			m.Synced(step.ms * 1e6)
		}
		median, stall := m.SlowSyncs()
		events := m.output.Take().Events
		require.Equal(t, step.median, median, "%+v", step)
		require.Equal(t, step.stall, stall, "%+v", step)
		require.Len(t, events, 1, "%+v", step)
		require.Contains(t, events[0].Text, step.logs, "%+v", step)
	}
	c.tick(stallShownTicks + 1)
	_, stall := m.SlowSyncs()
	require.Zero(t, stall, "the stall is still shown after a minute")
}

func TestAlarmsAboutOtherServersAreNotOwn(t *testing.T) {
	c := newCluster(t, 3).boot()
	c.members[1].SetDisk(1<<20, 1<<30)
	c.members[2].states.differs[c.members[1].id] = 7
	c.settle()
	for _, s := range c.up() {
		alarm := c.members[s].OwnAlarm()
		require.Equal(t, s == 1, alarm != "", "server %s has the alarm %q", s, alarm)
	}
}
