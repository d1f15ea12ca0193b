package session

import (
	"slices"

	"raftbank/internal/serverapi/query"
)

// Lists share a connection with payments, and a server that has many of them queued cannot tell
// which ones still have a caller. So the engine sends only a few of each kind at a time.
//
// A list keeps its place until it is answered, its connection is lost, its server is silent, or it
// has been in flight for its whole timeout. A caller that hangs up or times out does not free the
// place, because the server still does the work. A waiting list keeps its deadline, and fails as
// unavailable if it gets no place by then. turns.go chooses the next one.

const (
	// While a window is full, a probe measures the round trip every tripEveryTicks. The shortest of
	// the last tripSamples counts, since load can only make a round trip longer.
	tripEveryTicks = 25
	tripSamples    = 8
	// maxWindowFactor bounds how much a window grows for a distant leader.
	maxWindowFactor = 32
	// maxWindowDivisor bounds how much it shrinks for a slow one, whose workers must still have work.
	maxWindowDivisor = 4
	// listSamples is the number of recent lists from which the time of the next one is estimated.
	listSamples = 16
)

// lists has the windows of one cluster.
type lists struct {
	windows     []*window
	tripTicks   []uint64 // the latest round trips, oldest first
	measureTick uint64   // no probe begins before it
}

// window queues the calls of one query.Window.
type window struct {
	query.Window
	inFlight int // requests that have a place
	waiting  turns
	// limit is how many lists the leader can answer in a third of their timeout, as far as is known.
	// The rest is for the wait. With more in flight, even a list that has not waited could be late.
	limit     int
	tookTicks [listSamples]uint64 // how long recent lists were in flight, newest first
}

// observe records how long a list was in flight. load is the number of lists in flight when it was sent.
func (w *window) observe(tookTicks, timeoutTicks uint64, load int) {
	copy(w.tookTicks[1:], w.tookTicks[:])
	w.tookTicks[0] = tookTicks
	fitting := int(uint64(load) * timeoutTicks / max(3*tookTicks, 1))
	switch {
	case fitting < load:
		w.limit = max(fitting, w.Size/maxWindowDivisor, 1)
	case fitting > w.limit: // by one, because this list may have been unusually cheap
		w.limit++
	}
}

// expectedTicks returns how long the next list may take. Under overload, every list that is sent has
// barely this much time left, so it has a margin.
func (w *window) expectedTicks() uint64 { return slices.Max(w.tookTicks[:]) * 5 / 4 }

// free returns the number of unused places in a window. It is negative after the window has shrunk.
func (l *lists) free(w *window) int { return min(w.Size*l.factor(), w.limit) - w.inFlight }

// windowFor returns the window of a call, or nil if it has none.
func (l *lists) windowFor(of query.Window) *window {
	if of == (query.Window{}) {
		return nil
	}
	if i := slices.IndexFunc(l.windows, func(w *window) bool { return w.Window == of }); i >= 0 {
		return l.windows[i]
	}
	w := &window{Window: of, waiting: turns{byName: map[string]*reader{}}, limit: of.Size * maxWindowFactor}
	l.windows = append(l.windows, w)
	return w
}

func (l *lists) anyWaiting() bool {
	return slices.ContainsFunc(l.windows, func(w *window) bool { return w.waiting.numItems > 0 })
}

// take appends the waiting items for which there are places, and removes them from their windows.
// The caller must send them at once.
func (l *lists) take(now uint64, items []*item) []*item {
	for _, w := range l.windows {
		for range min(l.free(w), w.waiting.numItems) {
			it := w.waiting.next(now + w.expectedTicks())
			if it == nil {
				break
			}
			it.queued = false
			items = append(items, it)
		}
	}
	return items
}

// trim removes the waiting items that are done.
func (l *lists) trim() {
	for _, w := range l.windows {
		w.waiting.trim()
	}
}

// factor returns by how much the windows grow. They get their size once for each tick of the round
// trip, so that distance does not limit the rate of lists. Even the shortest trip can span one tick.
func (l *lists) factor() int {
	if len(l.tripTicks) == 0 {
		return 1
	}
	return int(min(max(slices.Min(l.tripTicks), 1), maxWindowFactor))
}

// addTrip records how long a probe has taken.
func (l *lists) addTrip(ticks uint64) {
	if len(l.tripTicks) == tripSamples {
		l.tripTicks = slices.Delete(l.tripTicks, 0, 1)
	}
	l.tripTicks = append(l.tripTicks, ticks)
}

// measureTrip probes a cluster if the size of its windows matters, and a probe is due.
func (e *Engine) measureTrip(c *cluster) {
	l := &c.lists
	crowded := func(w *window) bool { return w.inFlight+w.waiting.numItems > w.Size }
	if e.now >= l.measureTick && slices.ContainsFunc(l.windows, crowded) {
		l.measureTick = e.now + tripEveryTicks
		e.probe(c)
	}
}

// takePlace counts a request against the window of its call, if that has one.
func (r *request) takePlace() {
	r.window = r.items[0].window
	if r.window != nil {
		r.window.inFlight++
		r.load = r.window.inFlight
	}
}

// freePlace undoes takePlace. It may be called again.
func (r *request) freePlace() {
	if r.window != nil {
		r.window.inFlight--
		r.window = nil
	}
}

// observeList tells the window of a request how long it has been in flight, if it has a place.
func (e *Engine) observeList(r *request) {
	if r.window != nil {
		r.window.observe(e.now-r.sentTick, r.items[0].op.timeoutTicks(), r.load)
	}
}

// timeoutTicks returns how long a call may take.
func (o *op) timeoutTicks() uint64 { return o.call.deadlineTick - o.startTick }

// keepsPlace reports whether a server is still working on a list that has no caller any more. When
// the list's time is up, its window learns that it took too long.
func (e *Engine) keepsPlace(r *request) bool {
	if r.window == nil || r.server != r.cluster.route.Leader() || !e.isWorking(r.cluster) {
		return false
	}
	if e.now < r.sentTick+r.items[0].op.timeoutTicks() {
		return true
	}
	e.observeList(r)
	return false
}

// awaitsPlace reports whether a call waits only for other lists.
func (e *Engine) awaitsPlace(o *op) bool {
	if len(o.items) == 0 {
		return false
	}
	it := o.items[0]
	return it.window != nil && it.queued && it.cluster.lists.free(it.window) <= 0 && e.isWorking(it.cluster)
}
