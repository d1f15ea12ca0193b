package replica

import "raftbank/internal/core/ledger"

// Worker runs some jobs of one pool outside the event loop, one after the other. It takes several,
// because handing work to a goroutine costs about as much as a warm read.
type Worker struct {
	// TimeIsUp may be set before Run. The worker calls it after each job, and leaves the others to a
	// later worker once it returns true. On a slow disk, no answer then waits for many reads after
	// its own.
	TimeIsUp func() bool
	// Pause may be set before Run. Long jobs call it often, as ledger.Archive.Pause.
	Pause func()

	pool    *pool
	jobs    []*job // not empty
	ran     int    // how many of them Run has run
	slow    bool   // the first one has used up its time
	archive *ledger.Archive
	damage  Damage
}

// Run does the work, on any goroutine. A job ends early at a damaged block of the history. Any
// other failed read panics, as it does in the event loop.
func (w *Worker) Run() {
	for _, j := range w.jobs {
		w.archive.OnPause = nil
		if j.pauses {
			w.archive.OnPause = w.Pause
		}
		j.failure = tryRead(w.damage, func() { j.run(w.archive) })
		w.ran++
		if w.TimeIsUp != nil && w.TimeIsUp() {
			w.slow = w.ran == 1
			return
		}
	}
}

// NextWorker returns a worker that may start now, or nil. The caller runs it and then calls
// WorkerDone.
func (r *Replica) NextWorker() *Worker {
	for id := range poolCount {
		if w := r.startWorker(id); w != nil {
			return w
		}
	}
	return nil
}

// startWorker is NextWorker for one pool.
func (r *Replica) startWorker(id poolID) *Worker {
	p := &r.jobs.pools[id]
	if len(p.queued) == 0 {
		return nil
	}
	free := r.jobs.freeWorkers(id)
	if free <= 0 {
		return nil
	}
	taken := p.take(free, r.options.Unsent)
	if len(taken) == 0 {
		return nil
	}
	w := &Worker{pool: p, jobs: taken, archive: p.archive(r.state), damage: r.options.Damage}
	p.running = append(p.running, w)
	return w
}

// WorkerDone completes the jobs of a worker that has run. Their replies are sent in the next turn.
func (r *Replica) WorkerDone(w *Worker) {
	w.pool.finish(w)
	r.queries.resumeBorrowers()
}
