package loadtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// progressEvery is how often Run reports its progress.
const progressEvery = 500 * time.Millisecond

// Limits for an interrupted run.
const (
	shortestWindow     = minSlice        // a shorter window gives no result
	finalSampleTimeout = 2 * time.Second // for reading the servers' usage at the end
)

// Progress is a periodic report on a run.
type Progress struct {
	Elapsed, Whole time.Duration // warm-up included
	Committed      int           // transfers so far, warm-up included
	TPS            float64       // since the previous report
	Phase          Phase
	Left           time.Duration // the time until the drain's deadline
	Transfers      int           // Options.Transfers
}

// Phase is what a run is doing.
type Phase int

// The phases of a run.
const (
	WarmingUp Phase = iota
	Measuring
	Draining // the window has ended, but some of its requests are still unanswered
)

// String returns the phase's name.
func (p Phase) String() string { return [...]string{"warm-up", "measuring", "draining"}[p] }

// Measured has the raw measurements of a run. Result converts them to a report.
type Measured struct {
	started       time.Time
	recorder      *recorder
	stretches     *stretches
	before, after map[string]uint64 // servers' usage at the ends of the window
	own           [2]map[string]uint64
	load          *float64 // load average before the run
	// UsageError says why some of the servers' usage is missing. It is nil if the usage is
	// complete.
	UsageError error
	// Interrupted is true if ctx ended during the measurement. The result covers the time until
	// then.
	Interrupted bool
}

// run is one run in progress.
type run struct {
	o         Options
	target    Target
	w         window
	recorders []*recorder
	due       chan time.Time // the due times of an open loop's requests
	sleep     func(time.Duration)
	progress  func(Progress) // may be nil
	unsent    *unsent        // counts the requests of an open loop that were never sent
	stretches *stretches
	taken     atomic.Int64 // how many of Options.Transfers the slots have claimed

	ctx  context.Context
	stop context.CancelCauseFunc
	// sending is the context of requests. It ends with ctx or at the drain's deadline. Requests
	// that the deadline cancels are still counted.
	sending context.Context
	cut     context.CancelFunc
}

// Run puts the load on the target and measures it. The options must be valid for the topology. progress
// may be nil; it is called from Run's goroutine.
// Errors: ctx ended before anything was measured; a session failed permanently.
func Run(ctx context.Context, target Target, t *shard.Topology, o Options, progress func(Progress)) (*Measured, error) {
	r := &run{o: o, target: target, sleep: sleep, progress: progress}
	return r.run(ctx, t)
}

func (r *run) run(ctx context.Context, t *shard.Topology) (*Measured, error) {
	o, target := r.o, r.target
	sessions, err := connect(ctx, target, o.Clients)
	defer func() {
		for _, s := range sessions {
			_ = s.Close() // an error cannot affect the result
		}
	}()
	if err != nil {
		return nil, err
	}
	if _, ok := sessions[0].(Payer); o.Workload.sendsPayments() && !ok {
		return nil, fmt.Errorf("the shop workload on this system: %w", errors.ErrUnsupported)
	}
	if _, ok := sessions[0].(issuer); o.Workload == Cards && !ok {
		return nil, fmt.Errorf("the cards workload on this system: %w", errors.ErrUnsupported)
	}
	drawn := newAccounts(t, o)
	r.stretches = &stretches{length: cmp.Or(o.Stretch, DefaultStretch), causes: map[string]int{}, sample: func() map[string]uint64 {
		usage, _ := target.Usage(ctx) // what is missing is reported as not measured
		return usage
	}}
	defer r.stretches.sampling.Wait()
	m := &Measured{started: time.Now(), load: loadAverage(), stretches: r.stretches}
	r.w = newWindow(m.started, &o)
	r.ctx, r.stop = context.WithCancelCause(ctx)
	defer r.stop(nil)
	r.sending, r.cut = context.WithCancel(r.ctx)
	defer r.cut()
	for range min(o.Clients*o.InFlight, 2*runtime.GOMAXPROCS(0)) {
		r.recorders = append(r.recorders, newRecorder(&r.w))
	}
	done := r.startSlots(sessions, drawn)
	if err := r.watch(ctx, m, done); err != nil {
		return nil, err
	}
	m.recorder = r.recorders[0]
	for _, other := range r.recorders[1:] {
		m.recorder.merge(other)
	}
	return m, nil
}

// connect opens all clients.
func connect(ctx context.Context, target Target, n int) ([]Session, error) {
	var sessions []Session
	for i := range n {
		s, err := target.Connect(ctx, i)
		if err != nil {
			return sessions, fmt.Errorf("open client %d of %d: %w", i+1, n, err)
		}
		sessions = append(sessions, s)
	}
	return sessions, nil
}

// startSlots starts one goroutine for each slot, and the pacer of an open loop. The returned
// channel is closed when all of them have ended.
func (r *run) startSlots(sessions []Session, a *accounts) <-chan struct{} {
	var running sync.WaitGroup
	if p := r.pacer(); p != nil {
		running.Go(func() { p.run(r.sending) })
	}
	n := 0
	for i, s := range sessions {
		for slot := range r.o.InFlight {
			rec, g := r.recorders[n%len(r.recorders)], a.generator(i, slot)
			n++
			running.Go(func() {
				if err := r.slot(s, rec, g); err != nil {
					r.stop(err)
				}
			})
		}
	}
	done := make(chan struct{})
	go func() {
		running.Wait()
		close(done)
	}()
	return done
}

// pacer sets up r.due and r.unsent for an open loop, and returns the pacer that feeds them. It
// returns nil for a closed loop.
func (r *run) pacer() *pacer {
	if r.o.Rate == 0 {
		return nil
	}
	r.unsent = newUnsent(&r.w, &r.o)
	r.recorders = append(r.recorders, r.unsent.recorder)
	p := &pacer{seed: r.o.Seed, perSecond: r.o.Rate / float64(r.o.Batch), start: r.w.start, end: r.w.to, ramp: r.o.Warmup / 2, sleep: r.sleep, late: r.late}
	r.due = make(chan time.Time, dueBacklog)
	if r.o.Queue > 0 {
		r.due = make(chan time.Time, r.o.Queue)
		p.shed = r.unsent.shedAt
	}
	p.due = r.due
	return p
}

// late counts a request that was still queued when the drain ended. It returns false, without
// counting, if the whole run has been stopped.
func (r *run) late(due time.Time) bool {
	if r.ctx.Err() != nil {
		return false
	}
	r.unsent.lateAt(due)
	return true
}

// next returns the due time of a slot's next request, or false if there are no more.
func (r *run) next() (time.Time, bool) {
	if r.due == nil {
		now := time.Now()
		return now, now.Before(r.w.to) && r.ctx.Err() == nil
	}
	for due := range r.due {
		if r.sending.Err() == nil {
			return due, true
		}
		if !r.late(due) {
			break
		}
	}
	return time.Time{}, false
}

// slot sends one request after the other.
func (r *run) slot(s Session, rec *recorder, g *Generator) error {
	draw := r.requests(s, rec, g)
	for {
		due, ok := r.next()
		if !ok {
			return nil
		}
		if g.IsRead() {
			if err := s.Read(r.sending, g.Account()); err == nil || r.ctx.Err() == nil {
				rec.read(due, time.Now(), err == nil)
			}
			continue
		}
		n := r.take()
		if n == 0 {
			return nil
		}
		send := draw(n)
		sent := time.Now()
		tally, err := send(due)
		cut := r.sending.Err() != nil
		switch {
		case err != nil && cut && r.ctx.Err() == nil:
			return nil // the end of the drain cancelled the request
		case err != nil:
			return err
		case r.ctx.Err() == nil: // failures that stopping the run has caused do not count
			rec.transfers(due, sent, &tally, cut)
			if end := time.Now(); r.w.counts(due, end) {
				r.stretches.add(due, end, &tally)
			}
		}
	}
}

// take returns the size of the next request; 0 once Options.Transfers have been sent.
func (r *run) take() int {
	if r.o.Transfers == 0 {
		return r.o.Batch
	}
	before := r.taken.Add(int64(r.o.Batch)) - int64(r.o.Batch)
	return int(min(max(int64(r.o.Transfers)-before, 0), int64(r.o.Batch)))
}

// request sends transfers that have been drawn. Drawing them is not part of their latency.
type request func(due time.Time) (client.Tally, error)

// requests returns a function that draws a slot's next request, of n transfers.
func (r *run) requests(s Session, rec *recorder, g *Generator) func(n int) request {
	if r.o.Workload == Cards {
		return func(int) request {
			p := g.purchase()
			return func(due time.Time) (client.Tally, error) { return p.send(r.sending, s.(issuer), rec, due) }
		}
	}
	if r.o.Workload.sendsPayments() {
		batch := make([]Payment, r.o.Batch)
		send := func(time.Time) (client.Tally, error) { return s.(Payer).Pay(r.sending, batch) }
		return func(n int) request {
			batch = batch[:n]
			g.FillPayments(batch)
			return send
		}
	}
	batch := make([]client.Transfer, r.o.Batch)
	send := func(time.Time) (client.Tally, error) { return s.Transfer(r.sending, batch) }
	return func(n int) request {
		batch = batch[:n]
		g.Fill(batch)
		return send
	}
}

// watch samples the resource usage at both ends of the window, enforces the drain's deadline and
// reports progress, until all slots have ended.
func (r *run) watch(ctx context.Context, m *Measured, done <-chan struct{}) error {
	begins, ends := time.NewTimer(time.Until(r.w.from)), time.NewTimer(time.Until(r.w.to))
	defer begins.Stop()
	defer ends.Stop()
	drainEnd := r.w.to.Add(cmp.Or(r.o.Drain, defaultDrain))
	drained := time.NewTimer(time.Until(drainEnd))
	defer drained.Stop()
	ticks := time.NewTicker(progressEvery)
	defer ticks.Stop()
	last, lastAt := 0, m.started
	stopped, stoppedAt := r.ctx.Done(), time.Time{}
	for done != nil || stopped != nil && m.after == nil {
		select {
		case <-done:
			done = nil // at a low rate, the slots can finish before the window ends
			if now := time.Now(); r.o.Transfers > 0 && r.ctx.Err() == nil && now.Before(r.w.to) {
				r.w.to = now
				r.sample(ctx, m, &m.after, 1)
			}
		case <-stopped:
			stopped, stoppedAt = nil, time.Now() // the slots end now
		case <-begins.C:
			r.sample(ctx, m, &m.before, 0)
		case <-ends.C:
			if stopped != nil {
				r.sample(ctx, m, &m.after, 1)
			}
		case <-drained.C:
			r.cut()
		case now := <-ticks.C:
			if r.progress != nil {
				n := r.total()
				r.progress(Progress{
					Elapsed: now.Sub(m.started), Whole: r.w.to.Sub(m.started), Committed: n,
					TPS: float64(n-last) / now.Sub(lastAt).Seconds(), Phase: r.w.phase(now), Left: drainEnd.Sub(now),
					Transfers: r.o.Transfers,
				})
				last, lastAt = n, now
			}
		}
	}
	switch cause := context.Cause(r.ctx); {
	case cause == nil:
		return nil
	case ctx.Err() == nil:
		return cause
	}
	if stopped != nil {
		stoppedAt = time.Now()
	}
	return r.interrupted(ctx, m, stoppedAt)
}

// interrupted shortens the window to end at the time of the interruption. All slots must have
// ended.
// Errors: that of ctx if less than shortestWindow was measured.
func (r *run) interrupted(ctx context.Context, m *Measured, at time.Time) error {
	if at.Sub(r.w.from) < shortestWindow {
		return ctx.Err()
	}
	m.Interrupted = true
	if at.Before(r.w.to) {
		r.w.to = at
	}
	if m.after == nil {
		asked, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalSampleTimeout)
		defer cancel()
		r.sample(asked, m, &m.after, 1)
	}
	return nil
}

// sample reads the servers' usage into *into, and this process's into m.own[own]. own is 0 at the
// start of the window and 1 at its end.
func (r *run) sample(ctx context.Context, m *Measured, into *map[string]uint64, own int) {
	m.own[own] = ownUsage()
	usage, err := r.target.Usage(ctx)
	*into = usage
	if usage == nil {
		*into = map[string]uint64{}
	}
	if err != nil {
		m.UsageError = err
	}
}

func (r *run) total() int {
	n := 0
	for _, rec := range r.recorders {
		n += rec.total()
	}
	return n
}
