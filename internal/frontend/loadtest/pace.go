package loadtest

import (
	"context"
	"math"
	"math/rand/v2"
	"runtime"
	"time"
)

// dueBacklog is how many due requests can wait before the pacer blocks. Blocking loses no request,
// because due times are computed and not read from the clock.
const dueBacklog = 1 << 16

// longestSleep bounds how late a pacer with a low rate sees the end of ctx.
const longestSleep = 100 * time.Millisecond

// pacer sends the times at which requests are due. They form a Poisson process, like the requests
// of many independent callers.
type pacer struct {
	due        chan time.Time
	seed       uint64
	perSecond  float64
	start, end time.Time
	ramp       time.Duration // the time after start during which the rate rises to perSecond
	sleep      func(time.Duration)
	// shed is called with the due time of each request that finds the channel full. If it is nil,
	// the pacer blocks instead.
	shed func(time.Time)
	// late is called with the due time of each request that remains when ctx ends, until it returns
	// false.
	late func(time.Time) bool
}

// ramped converts a due time at the full rate, steadySeconds, to the due time of the same request
// when the rate ramps up. Drawing each gap at the ramp's current rate instead could give an early
// gap so long that it delays requests after the ramp.
func (p *pacer) ramped(steadySeconds float64) time.Duration {
	ramp := p.ramp.Seconds()
	seconds := steadySeconds + ramp/2
	if seconds < ramp {
		seconds = math.Sqrt(2 * ramp * steadySeconds)
	}
	return time.Duration(seconds * float64(time.Second))
}

// run sends due times until p.end or until ctx ends, and then closes p.due.
func (p *pacer) run(ctx context.Context) {
	runtime.LockOSThread() // its sleep should not wait for another goroutine's system call
	defer runtime.UnlockOSThread()
	defer close(p.due)
	rng := rand.New(rand.NewPCG(p.seed, 1<<63))
	var steadySeconds float64
	next := func() time.Time {
		steadySeconds += rng.ExpFloat64() / p.perSecond
		return p.start.Add(p.ramped(steadySeconds))
	}
	for t := next(); t.Before(p.end); t = next() {
		for d := time.Until(t); d > 0 && ctx.Err() == nil; d = time.Until(t) {
			p.sleep(min(d, longestSleep))
		}
		if ctx.Err() != nil {
			if !p.late(t) {
				return
			}
			continue
		}
		if p.shed != nil {
			select {
			case p.due <- t:
			default:
				p.shed(t)
			}
			continue
		}
		select {
		case p.due <- t:
		case <-ctx.Done():
			if !p.late(t) {
				return
			}
		}
	}
}
