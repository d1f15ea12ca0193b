package loadtest

import (
	"cmp"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/report"
)

// DefaultStretch is the number of committed transfers per stretch, unless Options say otherwise.
const DefaultStretch = 1_000_000

// maxStretches bounds a result: a run has no stretches after this many.
const maxStretches = 10_000

// stretch is a part of the measured window in which a fixed number of transfers committed.
type stretch struct {
	end       time.Time
	committed int // transfers since the window began
	failed    int
	slowest   time.Duration     // the highest latency of a request
	usage     map[string]uint64 // the servers' usage at the end; wait for stretches.sampling first
}

// stretches divides a window by the number of committed transfers, which shows whether a system
// slows down as its history grows. It also counts why transfers got no answer.
type stretches struct {
	length   int
	sample   func() map[string]uint64
	sampling sync.WaitGroup

	mu sync.Mutex
	// guarded by mu
	current      stretch
	ended        []*stretch
	causes       map[string]int
	firstFailure string
}

// add counts a request that was due and answered at these times.
func (s *stretches) add(due, end time.Time, tally *client.Tally) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := &s.current
	for _, some := range tally.Committed {
		c.committed += some.Count
	}
	for i := range tally.Others {
		if r := &tally.Others[i].Result; r.Outcome != client.Aborted {
			s.causes[cmp.Or(string(r.Cause), "other")]++
			s.firstFailure = cmp.Or(s.firstFailure, r.Detail)
		}
	}
	c.failed += len(tally.Others)
	c.slowest = max(c.slowest, end.Sub(due))
	previous := 0
	if n := len(s.ended); n > 0 {
		previous = s.ended[n-1].committed
	}
	if c.committed/s.length == previous/s.length || len(s.ended) == maxStretches {
		return
	}
	ended := *c
	ended.end = time.Now()
	s.ended, s.current = append(s.ended, &ended), stretch{committed: c.committed}
	s.sampling.Go(func() { ended.usage = s.sample() })
}

// report returns the completed stretches. from is the start of the window, and usage is the
// servers' usage at that time.
func (s *stretches) report(from time.Time, usage map[string]uint64) []report.BenchStretch {
	out := []report.BenchStretch{}
	last := &stretch{end: from, usage: usage}
	for _, c := range s.ended {
		n := c.committed - last.committed
		out = append(out, report.BenchStretch{
			Committed: c.committed, TPS: perSecond(n, max(c.end.Sub(last.end), time.Microsecond)), Failed: c.failed,
			MaxUs: c.slowest.Microseconds(), ServerCPUUs: perTransfer(last.usage, c.usage, UsageCPU, n), PeakRSSBytes: peakOf(c.usage),
		})
		last = c
	}
	return out
}

// perTransfer returns the growth of a counter per transfer; nil if it was not measured.
func perTransfer(before, after map[string]uint64, name string, committed int) *float64 {
	a, okA := before[name]
	b, okB := after[name]
	if !okA || !okB || b < a || committed == 0 {
		return nil
	}
	v := float64(b-a) / float64(committed)
	return &v
}

// peakOf returns the largest UsagePeak of some samples; nil if none has it.
func peakOf(samples ...map[string]uint64) (peak *uint64) {
	for _, usage := range samples {
		if n, ok := usage[UsagePeak]; ok && (peak == nil || n > *peak) {
			peak = &n
		}
	}
	return peak
}
