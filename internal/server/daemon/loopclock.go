package daemon

import "time"

// loopClock divides the time of the event loop into working and waiting. Only the loop's goroutine
// uses it.
type loopClock struct {
	since  time.Time // of the last report; zero before the first
	waited time.Duration
}

// addWait counts the time since began as waiting.
func (c *loopClock) addWait(began time.Time) { c.waited += time.Since(began) }

// report returns the times since the last report.
func (c *loopClock) report(now time.Time) (worked, waited time.Duration) {
	if !c.since.IsZero() {
		worked, waited = now.Sub(c.since)-c.waited, c.waited
	}
	*c = loopClock{since: now}
	return worked, waited
}

// resume counts the time since the last report as waiting.
func (c *loopClock) resume(now time.Time) { c.waited += now.Sub(c.since) }
