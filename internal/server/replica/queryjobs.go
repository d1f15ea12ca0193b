package replica

import (
	"crypto/sha256"
	"slices"

	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
)

// This file turns the view.Scan of a query into a job, and the job's result into replies.

// continuedBytes estimates the memory for each item of a page that waits for further rows.
const continuedBytes = 1024

// origin is the request that a job answers. If the request needs several jobs in a row, each passes
// it on to the next.
type origin struct {
	calls   []call  // copies of the request, from one connection
	bills   []*bill // of the calls that are a wire.QueryRequest
	kind    wire.QueryKind
	request wire.Message // nil if the job follows a count of all accounts
	// unsettled is as in view.View.
	unsettled bool
}

// copyKey identifies a query. A retry on the same connection has the same key.
type copyKey struct {
	conn      uint64
	digest    [sha256.Size]byte // of the request without its number
	unsettled bool
}

// copyKey returns the zero key unless the request is a query.
func (o *origin) copyKey() copyKey {
	m, ok := o.request.(*wire.QueryRequest)
	if !ok {
		return copyKey{}
	}
	unnumbered := *m
	unnumbered.Request = 0
	return copyKey{conn: o.calls[0].conn, digest: sha256.Sum256(wire.Append(nil, &unnumbered)), unsettled: o.unsettled}
}

// queueScan queues the job for a scan, or replies BUSY. keptBytes is the memory that earlier jobs of
// the request have left. It drops a request whose connection has ended meanwhile.
func (r *Replica) queueScan(o origin, s *view.Scan, keptBytes int) {
	conn := o.calls[0].conn
	if !r.queries.connected(conn) {
		return
	}
	id := poolOf(o.kind, s.Items)
	j := &job{origin: o, owner: owner{holder: r.queries.holder(conn)}, items: s.Items, queuedAt: r.Group.Now()}
	if id == eventPool {
		j.pauses = o.bills[0].borrowed
	}
	if id == scanPool {
		j.owner.kind = o.kind
	}
	if id == scanPool || id == searchPool { // other jobs are cheap to repeat, or have long replies
		j.key = o.copyKey()
	}
	if o.request != nil {
		keptBytes += wire.MemoryOf(o.request)
	}
	p := &r.jobs.pools[id]
	switch shared := r.jobToShare(p, j.key); {
	case shared == nil && p.add(keptBytes, j):
		r.setScan(j, s)
	case shared != nil && p.addCopy(shared):
		shared.calls = append(shared.calls, o.calls...)
		shared.bills = append(shared.bills, o.bills...)
		if shared.state == jobQueued {
			r.setScan(shared, s)
		}
	default:
		r.throttled(conn, scansQuota)
		for _, c := range o.calls {
			r.busy(c, tooManyReads)
		}
	}
}

// jobToShare returns the job that can also answer another copy of a query, or nil. A retry cannot be
// distinguished from a new query with the same content, so no copy may get an answer that is older
// than its own read index. A queued job can switch to the newer scan. A job that a worker has taken
// is shared only if no entry has been applied since its scan was created.
func (r *Replica) jobToShare(p *pool, key copyKey) *job {
	if key == (copyKey{}) {
		return nil
	}
	applied, _ := r.state.Applied()
	serves := func(j *job) bool {
		current := j.state == jobQueued || j.state == jobTaken && j.applied == applied
		return j.key == key && current && !j.dropped
	}
	for _, w := range p.running {
		if i := slices.IndexFunc(w.jobs, serves); i >= 0 {
			return w.jobs[i]
		}
	}
	if i := slices.IndexFunc(p.queued, serves); i >= 0 {
		return p.queued[i]
	}
	return nil
}

// setScan makes a queued job run s, which was created from the applied state.
func (r *Replica) setScan(j *job, s *view.Scan) {
	version := r.state.Version()
	j.applied, _ = r.state.Applied()
	j.run = s.Run
	j.done = func() {
		_, admin := j.request.(*wire.AdminRequest)  // it is about the server, under any table
		if !admin && r.state.Version() != version { // the answer would lack the accounts that have moved
			for _, c := range j.calls {
				r.wrongShard(c)
			}
			return
		}
		var v any
		var err error
		if j.failure == nil {
			j.failure = tryRead(r.options.Damage, func() { v, err = s.Answer(r.view()) })
		}
		switch {
		case len(j.calls) == 0:
		case j.failure != nil && isFoundingQuery(j.request):
			r.conclude(j.origin, &serverapi.Finality{}, nil)
		case j.failure != nil:
			for _, c := range j.calls {
				r.delay(c, j.failure)
			}
		default:
			r.conclude(j.origin, v, err)
		}
	}
}

// conclude replies with what Scan.Answer has returned, or queues the next job.
func (r *Replica) conclude(o origin, v any, err error) {
	next, more := v.(*view.Scan)
	admin, isAdmin := o.request.(*wire.AdminRequest)
	switch {
	case err != nil:
		for _, c := range o.calls {
			r.answerWith(c, nil, err)
		}
	case more:
		r.queueScan(o, next, continuedBytes*next.Items)
	case isAdmin:
		r.answerAdmin(o.calls[0], admin, v, nil)
	default:
		r.answerWith(o.calls[0], v, nil)
		body := r.answers.ok(o.calls[0]).Body // encoded only once
		for _, c := range o.calls[1:] {
			r.answers.ok(c).Body = body
		}
		for _, bill := range o.bills {
			bill.refund(body)
		}
	}
}
