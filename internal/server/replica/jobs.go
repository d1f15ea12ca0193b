package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/support/quota"
)

// Limits of the work outside the event loop.
const (
	// MaxRunningJobs is how many jobs run at once.
	MaxRunningJobs = 2
	// maxQueuedScans is the quota of scans that wait or run. One token holder can use half of it.
	maxQueuedScans = 128
)

// Job is work that runs outside the event loop, on a snapshot of the history.
type Job struct {
	run     func(*ledger.Archive)
	done    func() // called in the event loop afterwards
	archive *ledger.Archive
	call    call // zero if no client waits for it
	lane    lane
}

// lane groups the jobs that run one after the other, so that one caller's scans cannot occupy all
// goroutines. The server's own jobs share the zero lane.
type lane struct {
	holder quota.Holder
	kind   wire.QueryKind
}

// Run does the work, on any goroutine. A failed read panics, as it does in the event loop.
func (j *Job) Run() { j.run(j.archive) }

// Archive returns the snapshot that the job reads.
func (j *Job) Archive() *ledger.Archive { return j.archive }

// jobs holds the jobs that wait and those that run.
type jobs struct {
	queued, running []*Job
	scans           *quota.Quota
}

func (q *jobs) add(j *Job) { q.queued = append(q.queued, j) }

// close drops the queued scans of a connection that has ended.
func (q *jobs) close(conn uint64) {
	q.queued = slices.DeleteFunc(q.queued, func(j *Job) bool {
		gone := j.call != (call{}) && j.call.conn == conn
		if gone {
			q.scans.Release(j.lane.holder, 1)
		}
		return gone
	})
}

// Background queues work of the server itself. run is called on another goroutine, and done in the
// event loop afterwards. Neither is called if the replica is retired before the job starts.
func (r *Replica) Background(run func(*ledger.Archive), done func()) {
	r.jobs.add(&Job{run: run, done: done})
}

// scan queues the part of a query that runs outside the event loop, or replies BUSY.
func (r *Replica) scan(c call, kind wire.QueryKind, s *view.Scan) {
	holder := r.queries.holder(c.conn)
	if !r.jobs.scans.Take(holder, 1) {
		r.throttled(c.conn, scansQuota)
		r.busy(c, fmt.Sprintf("too many scans of the history are queued: one caller can have at most %d", maxQueuedScans/2))
		return
	}
	version := r.state.Version()
	r.jobs.add(&Job{run: s.Run, call: c, lane: lane{holder, kind}, done: func() {
		r.jobs.scans.Release(holder, 1)
		if r.state.Version() != version { // the answer would lack the accounts that have moved
			r.wrongShard(c)
			return
		}
		v, err := s.Answer(r.view())
		r.tell(c, v, err)
	}})
}

// NextJob returns a job that may start now, or nil. The caller runs it and then calls JobDone.
func (r *Replica) NextJob() *Job {
	q := &r.jobs
	if len(q.running) == MaxRunningJobs {
		return nil
	}
	for i, j := range q.queued {
		if !slices.ContainsFunc(q.running, func(other *Job) bool { return other.lane == j.lane }) {
			q.queued, q.running = slices.Delete(q.queued, i, i+1), append(q.running, j)
			j.archive = r.state.Archive()
			return j
		}
	}
	return nil
}

// JobDone completes a job that has run. Its reply leaves with the next turn.
func (r *Replica) JobDone(j *Job) {
	r.jobs.running = slices.DeleteFunc(r.jobs.running, func(other *Job) bool { return other == j })
	j.done()
}

// RunningJobs returns how many jobs have started and are not done. They read the history's files.
func (r *Replica) RunningJobs() int { return len(r.jobs.running) }

// dropJobs tells the clients of all queued scans to ask again.
func (r *Replica) dropJobs() {
	for _, j := range r.jobs.queued {
		if j.call != (call{}) {
			r.busy(j.call, "the server is installing a checkpoint")
		}
	}
	r.jobs.queued = nil
}
