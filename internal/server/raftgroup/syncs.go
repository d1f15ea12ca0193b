package raftgroup

import "slices"

const (
	// The median is taken over the latest syncWindow syncs, once there are at least minSyncs.
	syncWindow = 15
	minSyncs   = 8
	// slowSyncNs is the median at which a disk counts as slow. It stays slow until the median is
	// below half of that, so that a disk near the threshold does not flood the log with events.
	slowSyncNs = 100e6
	// StallNs is the duration at which a single wait is reported as a stall.
	StallNs = 2e9
	// stallShownTicks is how long status shows a stall: 1 minute.
	stallShownTicks = 1200
	// forgetSyncsTicks is the idle time after which the measurements are discarded: 5 minutes.
	forgetSyncsTicks = 6000
)

// syncTimes has the durations of this server's latest synced writes to the log.
type syncTimes struct {
	latest   [syncWindow]int64 // ring buffer, indexed by count
	count    int
	lastNs   int64
	lastAt   uint64 // tick
	medianNs int64  // 0 until there are minSyncs measurements
	// repeatedNs is the second longest of the latest syncs, which a single stall does not raise.
	repeatedNs int64
	slow       bool
	// stallNs is the duration of the last stall, or 0 once it has expired.
	stallNs int64
	stallAt uint64 // tick
}

func (s *syncTimes) add(ns int64, now uint64) {
	s.latest[s.count%syncWindow] = max(ns, 1)
	s.count++
	s.lastNs, s.lastAt = ns, now
	if ns >= StallNs {
		s.stallNs, s.stallAt = ns, now
	}
	sorted := s.latest
	n := min(s.count, syncWindow)
	slices.Sort(sorted[:n])
	if n >= 2 {
		s.repeatedNs = sorted[n-2]
	}
	if n < minSyncs {
		return
	}
	s.medianNs = sorted[n/2]
	s.slow = s.medianNs >= slowSyncNs || s.slow && s.medianNs >= slowSyncNs/2
}

// expire discards the measurements that are too old to be reported.
func (s *syncTimes) expire(now uint64) {
	if now-s.stallAt > stallShownTicks {
		s.stallNs = 0
	}
	if now-s.lastAt > forgetSyncsTicks {
		*s = syncTimes{}
	}
}

// Synced records how long a synced write to the log has taken.
func (g *Group) Synced(ns int64) {
	s := &g.fitness.syncs
	wasSlow := s.slow
	s.add(ns, g.now)
	g.slowVoters.syncs++
	switch {
	case s.slow && !wasSlow:
		g.out.Event(LevelWarn, "the disk is slow: check it, and what else uses it", "median_sync_ms", s.medianNs/1e6)
	case wasSlow && !s.slow:
		g.out.Event(LevelInfo, "the disk is no longer slow", "median_sync_ms", s.medianNs/1e6)
	case ns >= StallNs && !s.slow:
		g.out.Event(LevelWarn, "a write to the log has stalled: check the disk", "sync_ms", ns/1e6)
	}
	g.compareDisks()
}

// SlowSyncs returns the median duration of the latest syncs if the disk is slow, and the duration
// of the last stall within a minute. Each is 0 if there is nothing to report.
func (g *Group) SlowSyncs() (medianMs, stallMs int64) {
	s := &g.fitness.syncs
	if s.slow {
		medianMs = s.medianNs / 1e6
	}
	return medianMs, s.stallNs / 1e6
}
