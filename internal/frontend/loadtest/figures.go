package loadtest

import (
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"raftbank/client"
	"raftbank/internal/frontend/report"
)

// Histograms hold microseconds up to ten minutes; a longer wait counts as ten minutes.
const (
	maxUs       = int64(10 * time.Minute / time.Microsecond)
	digits      = 3
	sliceDigits = 2 // significant digits in the timeline, which has many histograms
)

// Figures has the outcomes and latencies of one kind of request.
type Figures struct {
	committed, unavailable, unknown int
	aborted                         map[client.Reason]int
	latency                         *hdrhistogram.Histogram // latencies of answered requests, in microseconds
}

// NewFigures returns empty Figures.
func NewFigures() *Figures {
	return &Figures{aborted: map[client.Reason]int{}, latency: hdrhistogram.New(1, maxUs, digits)}
}

// Add counts n requests with the same outcome. It records their latency if they committed or
// aborted, unless it is 0.
func (f *Figures) Add(o client.Outcome, reason client.Reason, n int, latency time.Duration) {
	switch o {
	case client.Committed:
		f.committed += n
	case client.Aborted:
		f.aborted[reason] += n
	case client.Unavailable:
		f.unavailable += n
		return // an unanswered request has no latency
	case client.Unknown:
		f.unknown += n
		return
	default:
		panic("unreachable: outcome of a result")
	}
	if latency > 0 {
		record(f.latency, latency, n)
	}
}

// record adds a latency n times, clamped to between 1 and maxUs microseconds.
func record(h *hdrhistogram.Histogram, latency time.Duration, n int) {
	_ = h.RecordValues(min(max(latency.Microseconds(), 1), maxUs), int64(n)) // in range
}

// Merge adds the counts and latencies of o to f.
func (f *Figures) Merge(o *Figures) {
	f.committed += o.committed
	f.unavailable += o.unavailable
	f.unknown += o.unknown
	for reason, n := range o.aborted {
		f.aborted[reason] += n
	}
	f.latency.Merge(o.latency)
}

// Answered returns how many requests had an answer, refusals included.
func (f *Figures) Answered() int {
	n := f.committed
	for _, refused := range f.aborted {
		n += refused
	}
	return n
}

// Performance converts f for a report. The caller fills in the throughput.
func (f *Figures) Performance(kind string) report.KindPerformance {
	k := report.KindPerformance{
		Kind: kind, Committed: f.committed, Aborted: map[string]int{}, Unavailable: f.unavailable, Unknown: f.unknown, LatencyUs: latencyOf(f.latency),
	}
	for reason, n := range f.aborted {
		k.Aborted[string(reason)] = n
	}
	return k
}

// latencyOf returns mean, quantiles and maximum of a histogram of microseconds; zeros if it is empty.
func latencyOf(h *hdrhistogram.Histogram) report.LatencyUs {
	return report.LatencyUs{
		Mean: h.Mean(), P50: h.ValueAtQuantile(50), P95: h.ValueAtQuantile(95), P99: h.ValueAtQuantile(99),
		P999: h.ValueAtQuantile(99.9), Max: h.Max(),
	}
}
