package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/support/invariant"
	"raftbank/internal/support/quota"
)

// jobTimeoutTicks is how long a client's job stays queued: 10 s, the default deadline of a report.
// Clients do not report that they have given up, so the job is dropped with BUSY. A client that is
// still waiting then retries.
const jobTimeoutTicks = 200

// jobState is where a job is. The package comment describes the transitions.
type jobState uint8

const (
	jobNew jobState = iota
	jobQueued
	jobTaken
	jobEnded
)

// job is work that runs outside the event loop, on a snapshot of the history.
type job struct {
	run  func(*ledger.Archive)
	done func() // called in the event loop afterwards
	// origin has the requests that get BUSY if the job is dropped. It is zero in the server's own
	// jobs, and in those of old payments (oldids.go).
	origin
	owner owner
	// items is the number of lines, ids or accounts that it reads. A job that cannot know this
	// beforehand gets the items of its pool.
	items  int
	pauses bool // it calls Worker.Pause
	urgent bool // puts it before all jobs that are not urgent

	state    jobState
	queuedAt uint64 // tick
	bytes    int    // charged to its pool's quota until it ends
	// round orders the queue. It grows with the items of the owner's earlier jobs, so owners get
	// equal shares however much each has queued.
	round   int
	failure error // the damage that has interrupted run
	dropped bool  // its result is no longer needed

	key     copyKey // zero unless copies of its query may share it
	applied uint64  // index of the state from which its query's handler has created it
}

// owner is the party that has a share of a pool. The kind is set only in the pool of scans, where a
// token's report must not delay its other queries.
type owner struct {
	holder quota.Holder
	kind   wire.QueryKind
}

func (j *job) move(from, to jobState) {
	if j.state != from {
		invariant.Fail("a job goes to state %d from %d, not from %d", to, from, j.state)
	}
	j.state = to
}

func (j *job) before(other *job) bool {
	if j.urgent || other.urgent {
		return !other.urgent
	}
	return j.round < other.round
}

// jobs has the pools, and the caches that jobs fill.
type jobs struct {
	pools      [poolCount]pool
	statements view.StatementCache
	sums       *view.SumCache
	summing    summing
}

func (q *jobs) init() {
	q.sums = view.NewSumCache()
	for i := range q.pools {
		q.pools[i] = pool{poolLimits: limitsOfPools[i], quota: quota.New(poolBytes)}
	}
}

// all returns the jobs that are queued or taken.
func (q *jobs) all() (all []*job) {
	for i := range q.pools {
		all = append(all, q.pools[i].all()...)
	}
	return all
}

// Background queues a job of the server itself. run is called on another goroutine, and done in the
// event loop afterwards. Neither is called if Retire comes before the job starts, and done is not
// called after Abandon. A damaged block may interrupt run.
func (r *Replica) Background(run func(*ledger.Archive), done func()) {
	r.jobs.pools[upkeepPool].add(0, &job{run: run, done: done})
}

// drop removes the queued jobs that match, and returns their calls.
func (q *jobs) drop(match func(*job) bool) (calls []call) {
	for i := range q.pools {
		calls = append(calls, q.pools[i].drop(match)...)
	}
	return slices.Compact(calls) // the jobs of one request are usually adjacent
}

// disown takes the calls that match away from their jobs, and returns them. A job that a worker has
// taken still runs, but sends no reply.
func (q *jobs) disown(match func(call) bool) (calls []call) {
	for _, j := range q.all() {
		if len(j.calls) > 0 && match(j.calls[0]) {
			calls = append(calls, j.calls...)
			j.calls = nil
			j.dropped = true
		}
	}
	q.drop(func(j *job) bool { return j.dropped })
	return calls
}

// close drops the jobs of a connection that has ended.
func (q *jobs) close(conn uint64) { q.disown(func(c call) bool { return c.conn == conn }) }

// overdue returns the calls that have waited long enough for a keepalive.
func (q *jobs) overdue(now uint64) (calls []call) {
	for _, j := range q.all() {
		if now-j.queuedAt >= keepaliveTicks {
			calls = append(calls, j.calls...)
		}
	}
	return calls
}

// dropJobs discards all queued jobs, and replies BUSY to their clients.
func (r *Replica) dropJobs() {
	for _, c := range r.jobs.drop(func(*job) bool { return true }) {
		r.busy(c, "the server is installing a checkpoint")
	}
}

// expireJobs removes the queued jobs that are no longer needed, and rejects those that a client has
// awaited for jobTimeoutTicks.
func (r *Replica) expireJobs() {
	expired := func(j *job) bool {
		return j.dropped || len(j.calls) > 0 && r.Group.Now()-j.queuedAt >= jobTimeoutTicks
	}
	for _, c := range r.jobs.drop(expired) {
		r.busy(c, "the query has waited too long behind other scans of the history")
	}
}

// rejectBehindHungRead replies BUSY to all clients that wait for jobs, if a read hangs. A server that
// steps down calls it, so that they retry at the new leader.
func (r *Replica) rejectBehindHungRead() {
	if !r.Group.ReadHangs() {
		return
	}
	for _, c := range r.jobs.disown(func(call) bool { return true }) {
		r.busy(c, "a read of the server's disk has stalled")
	}
}
