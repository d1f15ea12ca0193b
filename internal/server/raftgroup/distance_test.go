package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// roundTrip is the duration of a round trip, and how much of it the leader is busy.
type roundTrip struct {
	tripMs, busyMs int64
}

// measure runs ticks in which the leader's round trips take the given time.
func (c *cluster) measure(ticks int, r roundTrip) {
	s := c.leader()
	leader := c.members[s]
	for range ticks {
		answered := false
		c.drop = func(l envelope) bool {
			if l.to == s && !answered {
				answered = true
				leader.SetClock(leader.clocks[s] + r.tripMs*1e6)
				leader.AddBusyTime(r.busyMs * 1e6)
			}
			return false
		}
		c.tick(1)
	}
	c.drop = nil
}

func TestOnlyALongNetworkPathIsDistant(t *testing.T) {
	type phase struct {
		ticks          int
		tripMs, busyMs int64
	}
	for name, test := range map[string]struct {
		phases []phase
		want   bool
	}{
		"fast network":           {[]phase{{ticks: 200, tripMs: 1}}, false},
		"long path":              {[]phase{{ticks: 100, tripMs: 30, busyMs: 5}}, true},
		"long path, brief load":  {[]phase{{ticks: 200, tripMs: 30, busyMs: 5}, {ticks: 20, tripMs: 60, busyMs: 60}}, true},
		"path became short":      {[]phase{{ticks: 200, tripMs: 30}, {ticks: 3, tripMs: 1}}, false},
		"throttled leader":       {[]phase{{ticks: 200, tripMs: 90, busyMs: 88}}, false},
		"leader became too busy": {[]phase{{ticks: 200, tripMs: 30}, {ticks: 60, tripMs: 40, busyMs: 40}}, false},
		"throttled followers":    {[]phase{{ticks: 80, tripMs: 85}, {ticks: 3, tripMs: 2}, {ticks: 80, tripMs: 85}}, false},
	} {
		c := newCluster(t, 3).boot()
		for _, p := range test.phases {
			c.measure(p.ticks, roundTrip{tripMs: p.tripMs, busyMs: p.busyMs})
		}
		require.Equal(t, test.want, c.members[c.leader()].Distant(), name)
	}
}

func TestOneStallOfManyReadsIsNotDistance(t *testing.T) {
	c := newCluster(t, 3).boot()
	leader := c.members[c.leader()]
	for range 2 * maxScore {
		leader.ReadIndex()
	}
	c.measure(1, roundTrip{tripMs: 400})
	require.False(t, leader.Distant(), "the followers count as distant")
}

func TestDistantReplacementMayLackOnlyRecentEntries(t *testing.T) {
	for _, tc := range []struct {
		tripMs   int64
		ageTicks int
		promoted bool
	}{
		{tripMs: 1, ageTicks: 0, promoted: false},
		{tripMs: 30, ageTicks: 0, promoted: true},
		{tripMs: 30, ageTicks: inFlightTicks, promoted: true},
		{tripMs: 30, ageTicks: inFlightTicks + 1, promoted: false},
	} {
		c := newCluster(t, 3).boot()
		c.measure(100, roundTrip{tripMs: tc.tripMs})

		// One server misses more entries than a nearby learner may lack.
		leader := c.members[c.leader()]
		far := c.leader()%3 + 1
		c.cut[far] = true
		for range 2 * maxLearnerLag {
			c.commit()
		}

		// The leader tries to promote it when those entries are ageTicks old.
		c.measure(tc.ageTicks, roundTrip{tripMs: tc.tripMs})
		leader.replacement.promote(c.members[far].id)
		promoted := leader.replacement.changeAt != 0
		require.Equal(t, tc.promoted, promoted, "%+v", tc)
	}
}
