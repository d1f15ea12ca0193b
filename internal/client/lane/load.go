package lane

const (
	periodTicks = 25 // between two measurements of the backlog
	// growthPeriods is the number of consecutive periods in which the backlog must grow to count as
	// overload.
	growthPeriods = 3
	// maxOverloadTicks is how long overload may last before it has to be detected again. Without
	// this limit, callers that retry at once would keep the client overloaded indefinitely,
	// although they would be served if they waited.
	maxOverloadTicks = 3000
)

// Load detects overload, which means that transfers arrive faster than the bank can serve them
// within their deadline. Only then may a client refuse transfers early. Slow replies alone are not
// overload: callers that wait for their replies send less when the bank is slow, so their backlog
// does not grow, and each of their transfers gets its whole deadline.
//
// There are two signs of overload. Both require that the bank keeps answering, because a stall or an
// election says nothing about its capacity:
//
//   - The backlog has grown for several periods in a row, and at the rate of those periods it would
//     take longer than the deadline to serve. This detects a large excess in about a second.
//   - A transfer has waited so long to be sent that its reply would come close to its deadline.
//     This detects a small excess.
type Load struct {
	deadlineTicks uint64
	windows       []*window // of all lanes

	served int  // transfers that ended with an outcome in this period
	busy   bool // a server answered BUSY in this period

	backlog     int    // the backlog when this period began
	grown       int    // consecutive periods in which the backlog grew
	grownServed int    // transfers that were served in those periods
	stallTick   uint64 // end of the last period without a reply

	// The client is overloaded from sinceTick until before untilTick.
	sinceTick, untilTick uint64
}

// NewLoad returns the detector for a client whose transfers have the given deadline.
func NewLoad(deadlineTicks uint64) *Load { return &Load{deadlineTicks: deadlineTicks} }

// Overloaded reports whether transfers may be refused before their deadline.
func (l *Load) Overloaded(now uint64) bool { return now < l.untilTick }

// Served counts n transfers that have committed or aborted.
func (l *Load) Served(n int) { l.served += n }

// MarkOverloaded begins or prolongs overload. The caller calls it for every transfer that it sheds,
// so that overload ends shortly after the last one.
func (l *Load) MarkOverloaded(now uint64) {
	if !l.Overloaded(now) {
		l.sinceTick = now
		for _, w := range l.windows {
			if w.full {
				w.congested, w.fullTick = true, now
			}
		}
	}
	l.untilTick = min(now+calmTicks, l.sinceTick+maxOverloadTicks)
}

// Tick looks for the first sign of overload. The backlog is the number of the client's transfers and
// other operations that are in flight or queued.
func (l *Load) Tick(now uint64, backlog int) {
	if now%periodTicks != 0 {
		return
	}
	stalled := l.served == 0 && !l.busy
	if stalled {
		l.stallTick = now
	}
	if stalled || backlog <= l.backlog {
		l.grown, l.grownServed = 0, 0
	} else {
		l.grown, l.grownServed = l.grown+1, l.grownServed+l.served
	}
	if l.grown >= growthPeriods && uint64(backlog)*uint64(l.grown)*periodTicks > uint64(l.grownServed)*l.deadlineTicks {
		l.MarkOverloaded(now)
	}
	l.served = 0
	l.busy = false
	l.backlog = backlog
}

// observeWait looks for the second sign of overload in a queued transfer whose reply would take
// replyTicks.
func (l *Load) observeWait(now, startTick, replyTicks uint64) {
	if now-startTick+replyTicks >= l.deadlineTicks*9/10 && startTick >= l.stallTick {
		l.MarkOverloaded(now)
	}
}
