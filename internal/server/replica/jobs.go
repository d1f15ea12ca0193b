package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/support/quota"
)

// Limits of the work outside the event loop.
const (
	// MaxRunningJobs is how many jobs run at once, apart from pages of events and short reads:
	// maxSharedJobs, and one that stores sums for reports (summing.go).
	MaxRunningJobs = maxSharedJobs + 1
	maxSharedJobs  = 2
	// maxQueuedScans is the quota of scans that wait or run. One token holder can use half of it.
	maxQueuedScans = 128
)

// Job is work that runs outside the event loop, on a snapshot of the history.
type Job struct {
	// TimeIsUp may be set before Run. A job of several short reads calls it after each, and leaves
	// the others to a later job once it returns true.
	TimeIsUp func() bool

	run     func(*ledger.Archive)
	done    func()          // called in the event loop afterwards
	archive *ledger.Archive // nil until it starts
	lane    lane
	damage  Damage
	failure error // the damage that has interrupted run
	dropped bool  // its result is no longer needed

	// These fields are zero in the server's own jobs.
	calls    []call       // copies of one request, from one connection
	request  wire.Message // of a short scan, unless that continues a long one
	key      scanKey      // zero unless retries may share the job
	applied  uint64       // index of the state from which the scan starts
	queuedAt uint64       // tick
}

// lane groups the jobs that run one after the other, so that one caller's scans cannot occupy all
// goroutines. The jobs of Background share the zero lane.
type lane struct {
	holder quota.Holder
	kind   wire.QueryKind
	sums   bool // the background sums, which have their own goroutine and so delay no other job
	pooled bool // short reads, which a pool schedules instead
}

// shared reports whether the lane's jobs count against maxSharedJobs.
func (l lane) shared() bool { return !l.sums && !l.pooled && !l.buildsPages() }

// Run does the work, on any goroutine. It ends early at a damaged block of the history. Any other
// failed read panics, as it does in the event loop.
func (j *Job) Run() { j.failure = tryRead(j.damage, func() { j.run(j.archive) }) }

// Archive returns the snapshot that the job reads.
func (j *Job) Archive() *ledger.Archive { return j.archive }

// jobs holds the jobs that wait and those that run.
type jobs struct {
	queued, running []*Job
	scans, pages    *quota.Quota
	pools           [poolCount]pool
	statements      view.StatementCache
	sums            *view.SumCache
	summing         summing
}

func (q *jobs) init() {
	q.sums = view.NewSumCache()
	q.scans = quota.New(maxQueuedScans)
	q.pages = quota.New(maxQueuedPages)
	for i := range q.pools {
		q.pools[i].quota = quota.New(poolBytes)
	}
}

// all returns the jobs and the short reads that wait or run.
func (q *jobs) all() []*Job {
	all := slices.Concat(q.running, q.queued)
	for i := range q.pools {
		for _, s := range slices.Concat(q.pools[i].started, q.pools[i].queued) {
			all = append(all, s.Job)
		}
	}
	return all
}

func (q *jobs) add(j *Job) { q.queued = append(q.queued, j) }

// mayStart reports whether a lane has no running job, and a goroutine is available for it.
func (q *jobs) mayStart(l lane) bool {
	shared := 0
	for _, j := range q.running {
		if j.lane == l {
			return false
		}
		if j.lane.shared() {
			shared++
		}
	}
	return !l.shared() || shared < maxSharedJobs
}

// Background queues work of the server itself. run is called on another goroutine, and done in the
// event loop afterwards. Neither is called if Retire comes before the job starts, and done is not
// called after Abandon. A damaged block may interrupt run.
func (r *Replica) Background(run func(*ledger.Archive), done func()) {
	r.jobs.add(&Job{run: run, done: done})
}

// NextJob returns a job that may start now, or nil. The caller runs it and then calls JobDone.
func (r *Replica) NextJob() *Job {
	q := &r.jobs
	if j := r.nextBatch(); j != nil {
		q.running = append(q.running, j)
		return j
	}
	for i, j := range q.queued {
		if q.mayStart(j.lane) && !q.pageWaits(j, r.options.Unsent) {
			q.queued, q.running = slices.Delete(q.queued, i, i+1), append(q.running, j)
			j.archive = r.state.Archive()
			j.damage = r.options.Damage
			return j
		}
	}
	return nil
}

// JobDone completes a job that has run. Its reply is sent in the next turn.
func (r *Replica) JobDone(j *Job) {
	r.jobs.running = slices.DeleteFunc(r.jobs.running, func(other *Job) bool { return other == j })
	j.done()
}

// RunningJobs returns how many jobs have started and are not done. They read the history's files.
func (r *Replica) RunningJobs() int { return len(r.jobs.running) }

// dropJobs discards all queued jobs, and replies BUSY to their clients.
func (r *Replica) dropJobs() {
	for _, c := range r.jobs.dropScans(func(*Job) bool { return true }) {
		r.busy(c, "the server is installing a checkpoint")
	}
	r.jobs.queued = nil
}
