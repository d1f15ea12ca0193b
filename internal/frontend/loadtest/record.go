package loadtest

import (
	"cmp"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftbank/client"
)

// The kinds of requests that a recorder counts separately, in the order of the output.
const (
	kindIntra = iota
	kindCross
	kindRead
	kindAuthorization
	kinds
)

// KindRead is the kind of reads in a result; package api names those of transfers.
const KindRead = "read"

var kindNames = [kinds]string{string(client.Intra), string(client.Cross), KindRead, "authorization"}

// window is the measured period of a run, divided into slices for the timeline.
type window struct {
	start    time.Time // of the warm-up
	from, to time.Time
	slice    time.Duration
	open     bool // an open loop counts requests by due time, a closed loop by response time
}

// The minimum length and the maximum number of the timeline's slices.
const (
	minSlice  = 100 * time.Millisecond
	maxSlices = 120
)

func newWindow(start time.Time, o *Options) window {
	w := window{start: start, from: start.Add(o.Warmup), open: o.Rate > 0}
	w.to = w.from.Add(o.Duration)
	w.slice = max(minSlice, (o.Duration+maxSlices-1)/maxSlices)
	if o.Transfers > 0 { // its length is not known in advance; the stretches divide it
		w.slice = o.Duration
	}
	return w
}

func (w *window) contains(t time.Time) bool { return !t.Before(w.from) && t.Before(w.to) }

// phase returns the phase of the run at t.
func (w *window) phase(t time.Time) Phase {
	switch {
	case t.Before(w.from):
		return WarmingUp
	case t.Before(w.to):
		return Measuring
	}
	return Draining
}

// counts reports whether a request that was due at due and ended at end belongs to the measurement.
func (w *window) counts(due, end time.Time) bool {
	if w.open {
		return w.contains(due)
	}
	return w.contains(end)
}

// figures has a recorder's measurements for one kind of request.
type figures struct {
	*Figures
	inWindow int // committed requests that were answered within the window
}

// slice is a part of the timeline.
type slice struct {
	committed, failed  int
	latency            *hdrhistogram.Histogram // nil: nothing happened
	reads, readsFailed int
	readLatency        *hdrhistogram.Histogram // nil: none was answered
}

// recorder collects the measurements of several slots. Slots share recorders because histograms are
// large.
type recorder struct {
	w *window

	mu sync.Mutex
	// guarded by mu
	kinds     [kinds]figures
	slices    []slice
	committed int // transfers in the whole run, warm-up included
	// Transfers that were due in the window but never sent (see unsent). shed counts those that
	// found the queue full, and late those that were still queued when the drain ended.
	shed, late int
	cut        int // transfers that were in flight and unanswered when the drain ended
}

func newRecorder(w *window) *recorder {
	r := &recorder{w: w, slices: make([]slice, int((w.to.Sub(w.from)+w.slice-1)/w.slice))}
	for i := range r.kinds {
		r.kinds[i].Figures = NewFigures()
	}
	return r
}

// transfers records the outcomes of one request. Latency is measured from due, not from sent. cut
// is true if the drain ended while the request was in flight.
func (r *recorder) transfers(due, sent time.Time, tally *client.Tally, cut bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range tally.Committed {
		end := sent.Add(c.Latency)
		r.committed += c.Count
		if r.w.counts(due, end) {
			r.commits(r.figuresOf(c.Kind), c.Count, end.Sub(due), end)
		}
	}
	for i := range tally.Others {
		res := &tally.Others[i].Result
		if end := sent.Add(res.Latency); r.w.counts(due, end) {
			r.other(r.figuresOf(res.Kind), res, end.Sub(due), end)
			if cut && res.Outcome != client.Aborted {
				r.cut++
			}
		}
	}
}

func (r *recorder) figuresOf(k client.Kind) *figures {
	if k == client.Cross {
		return &r.kinds[kindCross]
	}
	return &r.kinds[kindIntra]
}

// commits counts transfers that committed at end.
func (r *recorder) commits(f *figures, n int, latency time.Duration, end time.Time) {
	f.Add(client.Committed, "", n, latency)
	if s := r.sliceAt(end); s != nil {
		f.inWindow += n
		s.committed += n
		record(s.latency, latency, n)
	}
}

// other counts a transfer that did not commit.
func (r *recorder) other(f *figures, res *client.Result, latency time.Duration, end time.Time) {
	f.Add(res.Outcome, res.Reason, 1, latency)
	if s := r.sliceAt(end); s != nil {
		s.failed++
		if res.Outcome == client.Aborted { // a refusal is an answer, so it has a latency
			record(s.latency, latency, 1)
		}
	}
}

// authorization counts the first request of a purchase. The purchase as a whole counts as a transfer.
func (r *recorder) authorization(due, end time.Time, res *client.Result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.w.counts(due, end) {
		return
	}
	f := &r.kinds[kindAuthorization]
	f.Add(res.Outcome, res.Reason, 1, end.Sub(due))
	if res.Outcome == client.Committed && r.w.contains(end) {
		f.inWindow++
	}
}

// read counts one read.
func (r *recorder) read(due, end time.Time, answered bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.w.counts(due, end) {
		return
	}
	f, s, latency := &r.kinds[kindRead], r.sliceAt(end), end.Sub(due)
	if !answered {
		f.Add(client.Unavailable, "", 1, 0)
		if s != nil {
			s.readsFailed++
		}
		return
	}
	f.Add(client.Committed, "", 1, latency)
	if s == nil {
		return
	}
	f.inWindow++
	s.reads++
	if s.readLatency == nil {
		s.readLatency = hdrhistogram.New(1, maxUs, sliceDigits)
	}
	record(s.readLatency, latency, 1)
}

// sliceAt returns the slice of a time; nil outside the window.
func (r *recorder) sliceAt(t time.Time) *slice {
	if !r.w.contains(t) {
		return nil
	}
	s := &r.slices[int(t.Sub(r.w.from)/r.w.slice)]
	if s.latency == nil {
		s.latency = hdrhistogram.New(1, maxUs, sliceDigits)
	}
	return s
}

// total returns the committed transfers so far, warm-up included.
func (r *recorder) total() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.committed
}

// merge adds the measurements of o to r. It takes no lock, so neither may be in use.
func (r *recorder) merge(o *recorder) {
	r.committed += o.committed
	r.shed += o.shed
	r.late += o.late
	r.cut += o.cut
	for i := range r.kinds {
		a, b := &r.kinds[i], &o.kinds[i]
		a.Merge(b.Figures)
		a.inWindow += b.inWindow
	}
	for i := range r.slices {
		a, b := &r.slices[i], &o.slices[i]
		a.committed += b.committed
		a.failed += b.failed
		a.reads += b.reads
		a.readsFailed += b.readsFailed
		a.latency = mergeLatency(a.latency, b.latency)
		a.readLatency = mergeLatency(a.readLatency, b.readLatency)
	}
}

// mergeLatency adds b to a; either may be nil.
func mergeLatency(a, b *hdrhistogram.Histogram) *hdrhistogram.Histogram {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	a.Merge(b)
	return a
}
