package raftgroup

import "testing"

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
		"fast network":           {[]phase{{200, 1, 0}}, false},
		"long path":              {[]phase{{100, 30, 5}}, true},
		"long path, brief load":  {[]phase{{200, 30, 5}, {20, 60, 60}}, true},
		"path became short":      {[]phase{{200, 30, 0}, {3, 1, 0}}, false},
		"throttled leader":       {[]phase{{200, 90, 88}}, false},
		"leader became too busy": {[]phase{{200, 30, 0}, {60, 40, 40}}, false},
		"throttled followers":    {[]phase{{80, 85, 0}, {3, 2, 0}, {80, 85, 0}}, false},
	} {
		c := newCluster(t, 3).boot()
		for _, p := range test.phases {
			c.measure(p.ticks, roundTrip{tripMs: p.tripMs, busyMs: p.busyMs})
		}
		if got := c.members[c.leader()].Distant(); got != test.want {
			t.Errorf("%s: distant is %t", name, got)
		}
	}
}

func TestOneStallOfManyReadsIsNotDistance(t *testing.T) {
	c := newCluster(t, 3).boot()
	leader := c.members[c.leader()]
	for range 2 * maxScore {
		leader.ReadIndex()
	}
	c.measure(1, roundTrip{tripMs: 400})
	if leader.Distant() {
		t.Error("the followers count as distant")
	}
}

func TestDistantReplacementMayLackOnlyRecentEntries(t *testing.T) {
	for _, tc := range []struct {
		tripMs   int64
		ageTicks int
		promoted bool
	}{{1, 0, false}, {30, 0, true}, {30, inFlightTicks, true}, {30, inFlightTicks + 1, false}} {
		c := newCluster(t, 3).boot()
		c.measure(100, roundTrip{tripMs: tc.tripMs})
		leader := c.members[c.leader()]
		far := c.leader()%3 + 1
		c.cut[far] = true
		for range 2 * maxLearnerLag {
			c.commit()
		}
		c.measure(tc.ageTicks, roundTrip{tripMs: tc.tripMs})
		leader.replacement.promote(c.members[far].id)
		if promoted := leader.replacement.changeAt != 0; promoted != tc.promoted {
			t.Errorf("at %d ms and after %d ticks, promoted is %t", tc.tripMs, tc.ageTicks, promoted)
		}
	}
}
