package replica

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
)

// This file keeps track of the clients that wait for jobs.

// scanTimeoutTicks is how long a scan stays queued: 10 s, the default deadline of a report. Clients
// do not report that they have given up, so the scan is dropped with BUSY. A client that is still
// waiting then retries.
const scanTimeoutTicks = 200

// scanKey identifies a query. A retry on the same connection has the same key.
type scanKey struct {
	conn      uint64
	digest    [sha256.Size]byte // of the request without its number
	unsettled bool              // as in view.View
}

func scanKeyOf(c call, m wire.QueryRequest, unsettled bool) scanKey {
	m.Request = 0
	return scanKey{conn: c.conn, digest: sha256.Sum256(wire.Append(nil, &m)), unsettled: unsettled}
}

// scan queues the part of a request that runs outside the event loop, or replies BUSY. It returns
// the job, or nil if there is none.
func (r *Replica) scan(c call, kind wire.QueryKind, s *view.Scan) *Job {
	l := lane{holder: r.queries.holder(c.conn), kind: kind}
	if !r.admitScan(c, l) {
		return nil
	}
	j := &Job{calls: []call{c}, lane: l, queuedAt: r.Group.Now()}
	r.setScan(j, s)
	r.jobs.add(j)
	return j
}

// scanOnce is like scan, but lets one job answer a query and its retries. A retry cannot be
// distinguished from a new query with the same content, so no copy may get an answer that is older
// than its own read index. A queued job therefore switches to the newer scan, and a running job is
// shared only if no entry has been applied since its scan was created.
func (r *Replica) scanOnce(c call, m *wire.QueryRequest, s *view.Scan, unsettled bool) {
	key := scanKeyOf(c, *m, unsettled)
	applied, _ := r.state.Applied()
	for _, j := range slices.Concat(r.jobs.running, r.jobs.queued) {
		started := j.archive != nil
		if j.key != key || started && j.applied != applied {
			continue
		}
		if !r.admitScan(c, j.lane) {
			return
		}
		j.calls = append(j.calls, c)
		if !started {
			r.setScan(j, s)
		}
		return
	}
	if j := r.scan(c, m.Kind, s); j != nil {
		j.key = key
	}
}

// admitScan takes a call's share of the quota, or replies BUSY. It drops a call whose connection
// has ended while the call waited for its read index.
func (r *Replica) admitScan(c call, l lane) bool {
	if !r.queries.connected(c.conn) {
		return false
	}
	queued, size := r.jobs.quotaOf(l)
	if !queued.Take(l.holder, 1) {
		r.throttled(c.conn, scansQuota)
		r.busy(c, fmt.Sprintf("too many scans of the history are queued: one caller can have at most %d", size/2))
		return false
	}
	return true
}

// setScan makes j run s, which was created from the applied state. j must not have started.
func (r *Replica) setScan(j *Job, s *view.Scan) {
	version := r.state.Version()
	j.applied, _ = r.state.Applied()
	j.run = s.Run
	j.done = func() {
		calls := r.jobs.release(j)
		if r.state.Version() != version { // the answer would lack the accounts that have moved
			for _, c := range calls {
				r.wrongShard(c)
			}
			return
		}
		var v any
		var err error
		if j.failure == nil {
			j.failure = tryRead(r.options.Damage, func() { v, err = s.Answer(r.view()) })
		}
		for i, c := range calls {
			if j.failure != nil {
				r.delay(c, j.failure)
				continue
			}
			if i == 0 || err != nil {
				r.answerWith(c, v, err)
				continue
			}
			r.answers.ok(c).Body = r.answers.ok(calls[0]).Body // encoded only once
		}
	}
}

// release removes and returns a job's calls, and frees their quota.
func (q *jobs) release(j *Job) []call {
	calls := j.calls
	queued, _ := q.quotaOf(j.lane)
	for range calls {
		queued.Release(j.lane.holder, 1)
	}
	j.calls = nil
	return calls
}

// dropScans removes the queued scans that match, and returns their calls.
func (q *jobs) dropScans(match func(*Job) bool) (calls []call) {
	q.queued = slices.DeleteFunc(q.queued, func(j *Job) bool {
		if len(j.calls) == 0 || !match(j) {
			return false
		}
		calls = append(calls, q.release(j)...)
		return true
	})
	return calls
}

// close drops the scans of a connection that has ended. A running scan completes its page, which
// is not sent.
func (q *jobs) close(conn uint64) {
	gone := func(j *Job) bool { return len(j.calls) > 0 && j.calls[0].conn == conn }
	q.dropScans(gone)
	for _, j := range q.running {
		if gone(j) {
			q.release(j)
		}
	}
}

// expireScans rejects the scans that have been queued for scanTimeoutTicks.
func (r *Replica) expireScans() {
	expired := func(j *Job) bool { return r.Group.Now()-j.queuedAt >= scanTimeoutTicks }
	for _, c := range r.jobs.dropScans(expired) {
		r.busy(c, "the query has waited too long behind other scans of the history")
	}
}

// overdue returns the calls that have waited long enough for a keepalive.
func (q *jobs) overdue(now uint64) (calls []call) {
	for _, j := range slices.Concat(q.running, q.queued) {
		if now-j.queuedAt >= keepaliveTicks {
			calls = append(calls, j.calls...)
		}
	}
	return calls
}

// connected reports whether a connection that has sent a query is still open.
func (q *queries) connected(conn uint64) bool {
	return slices.ContainsFunc(q.classes[:], func(c rotation) bool { return c.all[conn] != nil })
}
