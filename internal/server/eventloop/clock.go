package eventloop

import (
	"cmp"
)

// ClockReading is a simultaneous reading of the host's two clocks.
type ClockReading struct {
	WallNs int64 // Unix nanoseconds; may be set to anything at any time
	// MonotonicNs counts from an arbitrary start and is never set. If it stops while the machine is
	// suspended, the resume looks like a jump of the wall clock, and the server's time lags for
	// ClockOptions.LastsNs.
	MonotonicNs int64
}

// ClockOptions configure how a server treats jumps of its wall clock.
type ClockOptions struct {
	// LastsNs is how long a jump must last before the server follows it. Default: one minute.
	LastsNs int64
	// OffsetNs is the last result of ClockOffset in an earlier process with the same monotonic clock,
	// or nil. Without it, a server that starts during a jump cannot know that there is one.
	OffsetNs *int64
}

const (
	defaultLastsNs = 60e9
	// ClockToleranceNs is the largest step of the wall clock that is followed at once. It is also
	// how far ClockOffset may move before the host should save it again.
	ClockToleranceNs = 250e6
	// maxGapNs caps how much the interval between two readings adds to the duration of a jump or of
	// an agreement. The wall clock may have had any value while the process was stalled.
	maxGapNs = 1e9
)

// steadyClock derives the server's time from the monotonic clock and a trusted offset to the wall
// clock. The log's time never decreases, so following a wrong clock forward for even one entry
// would expire holds and misdate payments until real time has caught up.
type steadyClock struct {
	lastsNs  int64
	started  bool
	last     ClockReading
	offsetNs int64 // trusted wall clock minus monotonic clock
	// jumpNs is the smallest deviation of the wall clock from the trusted offset during the current
	// jump, which has lasted for lastedNs. It is 0 while the clocks agree.
	jumpNs, lastedNs int64
	// agreedNs is how long this process has seen the wall clock agree with the offset. Until it
	// reaches lastsNs, the offset itself may stem from a jump.
	agreedNs int64
}

func newSteadyClock(o ClockOptions) steadyClock {
	c := steadyClock{lastsNs: cmp.Or(o.LastsNs, defaultLastsNs)}
	if o.OffsetNs != nil {
		c.started, c.offsetNs = true, *o.OffsetNs
	}
	return c
}

// read takes a reading and returns the server's time in Unix nanoseconds.
func (c *steadyClock) read(r ClockReading) int64 {
	if !c.started {
		c.started, c.offsetNs = true, r.WallNs-r.MonotonicNs
	}
	passedNs := min(r.MonotonicNs-c.last.MonotonicNs, maxGapNs)
	c.last = r
	switch away := r.WallNs - r.MonotonicNs - c.offsetNs; {
	case max(away, -away) <= ClockToleranceNs:
		c.offsetNs += away
		c.jumpNs = 0
		c.lastedNs = 0
		c.agreedNs += passedNs
	case c.jumpNs == 0 || away > 0 != (c.jumpNs > 0):
		c.jumpNs, c.lastedNs = away, 0
	case away > 0:
		c.jumpNs, c.lastedNs = min(c.jumpNs, away), c.lastedNs+passedNs
	default:
		c.jumpNs, c.lastedNs = max(c.jumpNs, away), c.lastedNs+passedNs
	}
	if c.lastedNs >= c.lastsNs {
		c.offsetNs += c.jumpNs
		c.jumpNs = 0
		c.lastedNs = 0
		c.agreedNs = c.lastsNs
	}
	if c.agreedNs < c.lastsNs {
		return min(r.WallNs, r.MonotonicNs+c.offsetNs) // a time that is too early does no lasting harm
	}
	return r.MonotonicNs + c.offsetNs
}

// ignoredNs returns how far the wall clock is ahead of the trusted offset; negative if it is behind.
func (c *steadyClock) ignoredNs() int64 { return c.last.WallNs - c.last.MonotonicNs - c.offsetNs }

// ClockOffset returns the trusted difference between the wall clock and the monotonic clock, for
// ClockOptions.OffsetNs of the next process. It is valid after the first call of Next.
func (s *Server) ClockOffset() int64 { return s.clock.offsetNs }
