package session

import (
	"slices"

	"raftbank/internal/serverapi/query"
)

// Lists share a connection with payments, and a server that has many of them queued cannot tell
// which ones still have a caller. So the engine sends only a few of each kind at a time.
//
// A list keeps its place until it is answered, its connection is lost, its server is silent, or its
// deadline has passed. A caller that hangs up does not free the place, because the server still
// does the work. A waiting list keeps its deadline.

const (
	// While a window is full, a probe measures the round trip every tripEveryTicks. The shortest of
	// the last tripSamples counts, since load can only make a round trip longer.
	tripEveryTicks = 25
	tripSamples    = 8
	// maxWindowFactor bounds how much a window grows for a distant leader.
	maxWindowFactor = 32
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
	inFlight int     // requests that have a place
	waiting  []*item // oldest first; may include items that are done
}

// windowFor returns the window of a call, or nil if it has none.
func (l *lists) windowFor(of query.Window) *window {
	if of == (query.Window{}) {
		return nil
	}
	if i := slices.IndexFunc(l.windows, func(w *window) bool { return w.Window == of }); i >= 0 {
		return l.windows[i]
	}
	w := &window{Window: of}
	l.windows = append(l.windows, w)
	return w
}

func (l *lists) anyWaiting() bool {
	return slices.ContainsFunc(l.windows, func(w *window) bool { return len(w.waiting) > 0 })
}

// take appends the waiting items for which there are places, and removes them from their windows.
// The caller must send them at once.
func (l *lists) take(items []*item) []*item {
	for _, w := range l.windows {
		for free := w.Size*l.factor() - w.inFlight; len(w.waiting) > 0; {
			it := w.waiting[0]
			if !it.done() {
				if free <= 0 {
					break
				}
				items = append(items, it)
				free--
			}
			it.queued = false
			w.waiting[0] = nil
			w.waiting = w.waiting[1:]
		}
	}
	return items
}

// trim removes the waiting items that are done.
func (l *lists) trim() {
	for _, w := range l.windows {
		w.waiting = slices.DeleteFunc(w.waiting, (*item).done)
	}
}

// factor returns by how much the windows grow. They get their size again for each tick of the round
// trip, so that distance does not limit the rate of lists.
func (l *lists) factor() int {
	if len(l.tripTicks) == 0 {
		return 1
	}
	return int(min(1+slices.Min(l.tripTicks), maxWindowFactor))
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
	crowded := func(w *window) bool { return w.inFlight+len(w.waiting) > w.Size }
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
	}
}

// freePlace undoes takePlace. It may be called again.
func (r *request) freePlace() {
	if r.window != nil {
		r.window.inFlight--
		r.window = nil
	}
}

// keepsPlace reports whether a server is still working on a list whose caller has hung up.
func (e *Engine) keepsPlace(r *request) bool {
	return r.window != nil && e.now < r.items[0].op.call.deadlineTick &&
		r.server == r.cluster.route.Leader() && e.isWorking(r.cluster)
}

// awaitsPlace reports whether a call waits only for other lists.
func (e *Engine) awaitsPlace(o *op) bool {
	if len(o.items) == 0 {
		return false
	}
	it := o.items[0]
	return it.window != nil && it.queued && it.window.inFlight >= it.window.Size && e.isWorking(it.cluster)
}
