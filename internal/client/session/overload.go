package session

// Overload means that transfers arrive faster than the bank can serve them within their deadline.
// Only then does the engine refuse transfers early (shed.go). Slow answers alone are not overload:
// callers that wait for their answers send less when the bank is slow, so their backlog does not
// grow, and each of their transfers gets its whole deadline.
//
// There are two signs of overload. Both require that the bank answers all the while, because a
// stall or an election says nothing about its capacity:
//
//   - The backlog has grown for several periods in a row, and at the rate of those periods it would
//     take longer than the deadline to serve. This detects a large excess in about a second.
//   - A transfer has waited so long to be sent that its answer would come close to its deadline.
//     This detects a small excess.

// Bounds of the detection of overload.
const (
	periodTicks   = 25 // between two looks at the backlog: 250 ms
	growthPeriods = 3
	// maxOverloadTicks is the time after which overload has to be detected again: 30 s. Callers that
	// retry at once would otherwise keep it going, although they would be served if they waited.
	maxOverloadTicks = 3000
)

// load follows the backlog: the operations that are in flight or queued.
type load struct {
	served int  // transfers that ended with an outcome in this period
	busy   bool // a server answered BUSY in this period

	backlog     int    // when this period began
	grown       int    // periods in a row in which it grew
	grownServed int    // transfers that were served in those periods
	stallTick   uint64 // end of the last period without an answer

	// The engine is overloaded from sinceTick until before untilTick.
	sinceTick, untilTick uint64
}

// overloaded reports whether transfers that have waited for BusyTicks are refused.
func (e *Engine) overloaded() bool { return e.now < e.load.untilTick }

// overload begins or prolongs the state of overload. It ends calmTicks after the last call.
func (e *Engine) overload() {
	l := &e.load
	if !e.overloaded() {
		l.sinceTick = e.now
		for _, sh := range e.shards {
			if sh.full {
				sh.pacing.crowded, sh.pacing.fullTick = true, e.now
			}
		}
	}
	l.untilTick = min(e.now+calmTicks, l.sinceTick+maxOverloadTicks)
}

// tickLoad looks for the first sign of overload at the end of each period.
func (e *Engine) tickLoad() {
	if e.now%periodTicks != 0 {
		return
	}
	l, backlog := &e.load, e.inFlight+len(e.waiting)
	stalled := l.served == 0 && !l.busy
	if stalled {
		l.stallTick = e.now
	}
	if stalled || backlog <= l.backlog {
		l.grown, l.grownServed = 0, 0
	} else {
		l.grown, l.grownServed = l.grown+1, l.grownServed+l.served
	}
	if l.grown >= growthPeriods && uint64(backlog)*uint64(l.grown)*periodTicks > uint64(l.grownServed)*e.o.DeadlineTicks {
		e.overload()
	}
	l.served, l.busy, l.backlog = 0, false, backlog
}

// noteWaiting looks for the second sign of overload in a transfer that waits for its shard's window,
// and whose answer would then take answerTicks.
func (e *Engine) noteWaiting(t *transfer, answerTicks uint64) {
	if since := t.op.since; e.now-since+answerTicks >= e.o.DeadlineTicks*9/10 && since >= e.load.stallTick {
		e.overload()
	}
}
