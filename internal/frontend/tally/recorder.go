package tally

import (
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/report"
)

// KindRefused is the kind of a transfer that was refused before it was sent.
const KindRefused = "refused"

// Recorder counts the transfers of a session: outcomes per kind, latencies, and the time in which
// at least one answered transfer was in flight. It is safe for concurrent use.
type Recorder struct {
	// Now is the clock. Set before the first use.
	Now func() time.Time
	// Also, unless it is nil, is called with every observed result. Set before the first use.
	Also bank.Observer

	// mu guards everything below.
	mu    sync.Mutex
	since time.Time
	kinds map[client.Kind]*loadtest.Figures // the kind "" counts transfers that were never sent
	busy  time.Duration
	until time.Time // the end of the period that busy covers
}

// NewRecorder returns a Recorder whose session starts now.
func NewRecorder() *Recorder {
	r := &Recorder{Now: time.Now}
	r.Reset()
	return r
}

// Reset clears the measurements and starts a new session.
func (r *Recorder) Reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.since, r.until, r.busy = r.Now(), time.Time{}, 0
	r.kinds = map[client.Kind]*loadtest.Figures{"": loadtest.NewFigures(), client.Intra: loadtest.NewFigures(), client.Cross: loadtest.NewFigures()}
}

// Observe counts one result. Call it as soon as the result arrives. A nil Recorder ignores it.
func (r *Recorder) Observe(res client.Result) { r.ObserveRequest(res, bank.Part{}) }

// ObserveRequest is Observe for a request that may not have been sent. It is a bank.Observer.
func (r *Recorder) ObserveRequest(res client.Result, requested bank.Part) {
	if r == nil {
		return
	}
	r.count(res)
	if r.Also != nil {
		r.Also(res, requested)
	}
}

// PassOn reports a result to Also without counting it. It is for a load that the user did not send.
func (r *Recorder) PassOn(res client.Result) {
	if r.Also != nil {
		r.Also(res, bank.Part{})
	}
}

func (r *Recorder) count(res client.Result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	// Throughput counts only the transfers that servers have answered, so only those add busy time.
	answered := res.Outcome == client.Committed || res.Outcome == client.Aborted
	if res.Kind != "" && answered {
		end := r.Now()
		begin := end.Add(-res.Latency)
		if begin.Before(r.until) {
			begin = r.until
		}
		r.busy += max(end.Sub(begin), 0)
		r.until = end
	}
	r.kinds[res.Kind].Add(res.Outcome, res.Reason, 1, res.Latency)
}

// Performance returns the measurements since the last Reset. Throughput counts the transfers that
// servers have answered, including refusals, per second of busy time.
func (r *Recorder) Performance() report.Performance {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := report.Performance{Client: "session", Loop: "closed", SinceMs: r.Now().Sub(r.since).Milliseconds(), BusyMs: r.busy.Milliseconds(), Reachable: true}
	total := loadtest.NewFigures()
	show := func(f *loadtest.Figures, name string) report.KindPerformance {
		k := f.Performance(name)
		k.TPS = PerSecond(f.Answered(), r.busy)
		return k
	}
	for _, kind := range []client.Kind{client.Intra, client.Cross} {
		total.Merge(r.kinds[kind])
		p.Kinds = append(p.Kinds, show(r.kinds[kind], string(kind)))
	}
	answered := total.Answered()
	refused := r.kinds[""]
	total.Merge(refused) // also has the unsent transfers whose ids could not be used up
	if refused.Answered() > 0 {
		p.Kinds = append(p.Kinds, refused.Performance(KindRefused))
	}
	p.Total = total.Performance("total")
	p.Total.TPS = PerSecond(answered, r.busy)
	return p
}

// PerSecond returns a rate, or 0 if no time has elapsed.
func PerSecond(n int, elapsed time.Duration) float64 {
	if elapsed <= 0 {
		return 0
	}
	return float64(n) / elapsed.Seconds()
}
