package raftgroup

import (
	"strings"
	"testing"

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
	} {
		c := newCluster(t, 3).boot()
		first := c.leader()
		place := func(s shard.ServerID) shard.ServerID { return (s + 3 - first) % 3 }
		c.syncFor(20, func(s shard.ServerID) int64 { return min(x.ms[place(s)], 1) })
		if x.prepare != nil {
			x.prepare(c, first%3+1)
		}
		c.syncFor(100, func(s shard.ServerID) int64 { return x.ms[place(s)] })
		attempts := c.members[first].Counters["slow_disk_handovers"]
		if place(c.leader()) != x.want || attempts != uint64(min(x.want, 1)) {
			t.Errorf("%s: place %d leads after %d attempts, want %d", name, place(c.leader()), attempts, x.want)
		}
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
	if changes != 2 {
		t.Errorf("the leader changed %d times, want each other server to try once", changes)
	}
	for _, s := range c.up() {
		if c.members[c.leader()].FitToLead(s) {
			t.Errorf("server %s is fit to lead", s)
		}
	}
	c.tick(restTicks)
	for _, s := range c.up() {
		if !c.members[c.leader()].FitToLead(s) {
			t.Errorf("server %s is not fit to lead after its rest", s)
		}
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
		{30, 200, 200, 0, "the disk is slow"},
		{30, 4, 0, 0, "no longer slow"},
		{1, 12_000, 0, 12_000, "has stalled"},
	} {
		for range step.syncs {
			m.Synced(step.ms * 1e6)
		}
		median, stall := m.SlowSyncs()
		events := m.output.Take().Events
		if median != step.median || stall != step.stall || len(events) != 1 || !strings.Contains(events[0].Text, step.logs) {
			t.Errorf("%+v: median %d, stall %d, events %v", step, median, stall, events)
		}
	}
	c.tick(stallShownTicks + 1)
	if _, stall := m.SlowSyncs(); stall != 0 {
		t.Error("the stall is still shown after a minute")
	}
}

func TestAlarmsAboutOtherServersAreNotOwn(t *testing.T) {
	c := newCluster(t, 3).boot()
	c.members[1].SetDisk(1<<20, 1<<30)
	c.members[2].states.differs[c.members[1].id] = 7
	c.settle()
	for _, s := range c.up() {
		if alarm := c.members[s].OwnAlarm(); (alarm != "") != (s == 1) {
			t.Errorf("server %s has the alarm %q", s, alarm)
		}
	}
}
