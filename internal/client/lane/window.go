package lane

const (
	slowTicks          = 20  // replies that take longer are slow
	busyCutTicks       = 10  // least time between two cuts because of BUSY
	minWindow          = 512 // transfers
	minCongestedWindow = 256 // enough to keep a cluster busy if it is slow for other reasons than queueing
	calmTicks          = 50  // congestion and overload end this long after their last sign
)

// window limits the transfers in flight to one cluster.
//
// It shrinks on BUSY. It also shrinks on slow replies, if the backlog is growing, the client is
// overloaded, or the replies take a large part of the deadline. Otherwise it grows whenever it is
// full. Under overload, a window that is full or has just shrunk becomes congested. It is then kept
// so small that replies take little longer than the fastest ones.
type window struct {
	load     *Load
	size     int
	maxSize  int
	inFlight int
	latency  latency

	full      bool // the last Take left transfers in the queue
	congested bool
	fullTick  uint64 // when the window was last full or cut
	cutTick   uint64 // when it was last cut
}

// adapt resizes the window after a reply.
func (w *window) adapt(now, tookTicks uint64) {
	if w.full {
		w.fullTick = now
	}
	overloaded := w.load.Overloaded(now)
	w.congested = w.congested && now < w.fullTick+calmTicks && overloaded
	slow := tookTicks > slowTicks && (overloaded || w.load.grown > 0 || tookTicks > w.load.deadlineTicks/4)
	if slow {
		w.shrink(now, tookTicks)
	}
	mean, measured := w.latency.observe(now, tookTicks)
	switch {
	case !w.congested && w.full && !slow:
		w.size = min(w.size+max(w.size/8, minWindow), w.maxSize)
	case w.congested && measured:
		w.steer(mean)
	}
}

// steer moves a congested window towards the size at which the mean latency meets the target.
func (w *window) steer(mean uint64) {
	target := w.latency.target()
	switch {
	case mean > target:
		w.size = max(w.size*int(max(target, mean/2))/int(mean), minCongestedWindow)
	case w.full:
		w.size = min(w.size+max(w.size/16, 1), w.maxSize)
	}
}

// shrink cuts the window to less than what is in flight. It does so at most once per interval,
// because requests that were sent before a cut say nothing about its effect.
func (w *window) shrink(now, intervalTicks uint64) {
	least := minWindow
	if w.congested {
		least = minCongestedWindow
	}
	if now-w.cutTick >= intervalTicks {
		w.cutTick = now
		w.size = max(min(w.size, w.inFlight)*3/4, least)
	}
	w.congested, w.fullTick = w.load.Overloaded(now), now
}

// Means and targets are in subticks, because the mean of many replies is more precise than a tick.
const (
	subticks     = 256          // per tick
	minTarget    = 2 * subticks // shorter latencies are mostly waits for a processor
	maxTarget    = slowTicks * subticks
	targetFactor = 2 // the target, as a multiple of the fastest reply

	sampleTicks   = 10   // a mean covers at least this time
	sampleReplies = 8    // and at least this many replies
	fastestTicks  = 1000 // the fastest reply is remembered for at least this long
)

// latency measures how long the replies of a cluster take.
type latency struct {
	lastTicks uint64

	// The current sample: its start, the sum of its latencies in ticks, and their number.
	sampleTick, sum, count uint64

	// The fastest replies, in ticks, of the period that began at periodTick and of the one before.
	// They show what the network and the disk cost, even if most requests wait in a queue.
	fastest, fastestBefore, periodTick uint64
}

// observe records one reply. If that completes a sample, it returns the sample's mean in subticks.
func (l *latency) observe(now, tookTicks uint64) (mean uint64, ok bool) {
	l.lastTicks = tookTicks
	switch {
	case l.periodTick == 0:
		l.fastest = tookTicks
		l.fastestBefore = tookTicks
		l.periodTick = now
	case now >= l.periodTick+fastestTicks:
		l.fastestBefore = l.fastest
		l.fastest = tookTicks
		l.periodTick = now
	default:
		l.fastest = min(l.fastest, tookTicks)
	}
	l.sum += tookTicks
	l.count++
	if now < l.sampleTick+sampleTicks || l.count < sampleReplies {
		return 0, false
	}
	mean = l.sum * subticks / l.count
	l.sampleTick = now
	l.sum = 0
	l.count = 0
	return mean, true
}

// target returns the latency that a congested window aims for, in subticks. It adds the half tick
// that a measurement in whole ticks loses on average.
func (l *latency) target() uint64 {
	fastest := min(l.fastest, l.fastestBefore)*subticks + subticks/2
	return min(max(targetFactor*fastest, minTarget), maxTarget)
}
