package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/support/invariant"
	"raftbank/internal/support/quota"
)

// queryClass selects the allowance of time that a query is charged to.
type queryClass uint8

const (
	cheapQuery queryClass = iota
	poisonQuery
	idQuery
	nameQuery
	eventQuery // this class and the following ones have long replies
	rowQuery
	expensiveQuery
	queryClasses
)

// queries holds the clients' queries until a turn has time for them. A request of a few bytes can
// ask for thousands of rows, so queries are charged by their work (estimates.go), not by their
// number. Transfers, PREPAREs and FINISHes never wait here.
type queries struct {
	classes   [queryClasses]*rotation
	tokens    map[uint64]string // token name by connection; empty if the bank requires no tokens
	load      load
	spare     spareTime
	throttles throttles
	// strongArrived is set if a strong query has arrived since the last turn.
	strongArrived bool
}

func (q *queries) init(state *ledger.State) {
	q.tokens = map[uint64]string{}
	q.throttles = newThrottles()
	q.load.applied, _ = state.Applied()
	q.load.rowCount = state.RowCount()
	memory := quota.New(queuedBytes)
	for i, g := range q.load.grants() {
		c := &rotation{all: map[uint64]*backlog{}, memory: memory}
		if queryClass(i) != cheapQuery {
			c.allowance = &allowance{left: g.saved, used: map[quota.Holder]int{}}
			c.allowance.renew(g)
		}
		q.classes[i] = c
	}
	// Any number of lists can wait, so they must not take the memory of id checks.
	q.classes[expensiveQuery].memory = quota.New(queuedBytes)
}

// Identify records the name of a connection's token, so that all connections with that name share
// one quota. Call it before StepClient. CloseConn forgets the name.
func (r *Replica) Identify(conn uint64, token string) { r.queries.tokens[conn] = token }

func (q *queries) holder(conn uint64) quota.Holder { return quota.HolderOf(q.tokens[conn], conn) }

// connected reports whether a connection that has sent a query is still open.
func (q *queries) connected(conn uint64) bool {
	return slices.ContainsFunc(q.classes[:], func(c *rotation) bool { return c.all[conn] != nil })
}

// ready reports whether a turn would answer a query.
func (q *queries) ready() bool {
	return slices.ContainsFunc(q.classes[:], func(c *rotation) bool { return len(c.order) > 0 && !c.stalled })
}

// conns returns the connections that have queued queries, possibly with duplicates.
func (q *queries) conns() (conns []uint64) {
	for _, c := range q.classes {
		for _, b := range c.order {
			conns = append(conns, b.conn)
		}
	}
	return conns
}

// drop removes the queued queries that match, and returns their calls.
func (q *queries) drop(match func(*queuedQuery) bool) (calls []call) {
	for _, c := range q.classes {
		calls = append(calls, c.drop(match)...)
	}
	return calls
}

// close drops the queries of a connection that has ended.
func (q *queries) close(conn uint64) {
	delete(q.tokens, conn)
	for _, c := range q.classes {
		c.close(conn)
	}
}

// tickQueries counts the queries that the last tick has delayed, and renews the allowances.
func (r *Replica) tickQueries() {
	q := &r.queries
	for i, g := range q.load.grants() {
		c := q.classes[i]
		c.stalled = false
		if c.allowance == nil {
			continue
		}
		for _, b := range c.order {
			for ; b.delayed < len(b.queries) && !c.mayServe(b.queries[0], r.lendsTo); b.delayed++ {
				r.throttled(b.conn, queryClass(i).quota())
			}
		}
		c.allowance.renew(g)
	}
	applied, _ := r.state.Applied()
	q.load.tick(applied, r.state.RowCount())
	if now := r.Group.Now(); now > jobTimeoutTicks {
		for _, c := range q.classes[expensiveQuery].expire(now - jobTimeoutTicks) {
			r.busy(c, "the query has waited too long behind others")
		}
	}
}

// enqueue queues a query for answerQueries, or rejects it if it is too large or too many are
// queued.
func (r *Replica) enqueue(conn uint64, m wire.Message) {
	c := call{conn: conn, request: wire.HeaderOf(m).Request}
	if m, ok := m.(*wire.QueryRequest); ok {
		if err := query.Parse(m); err != nil {
			r.answers.status(c, wire.StatusBadRequest, err.Error())
			return
		}
	}
	bound := wire.MaxQueryItems
	if wire.TypeOf(m) == wire.TypeCancel {
		bound = wire.MaxCancels
	}
	if n := wire.Items(m); n > bound {
		r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("%d ids or accounts in one request: at most %d", n, bound))
		return
	}
	class := r.costOf(m).class
	backlog := r.queries.classes[class].backlogOf(conn, r.queries.holder(conn))
	q := &queuedQuery{message: m, backlog: backlog, arrivedAt: r.Group.Now(), class: class}
	switch {
	case class >= eventQuery && !q.isList() && backlog.others >= maxExpensive:
		r.refuse(c, class.quota(), fmt.Sprintf("too many expensive queries from this connection: %d are queued", maxExpensive))
	case !q.reserve():
		r.refuse(c, queuedQuota, "too many queries are queued")
	case q.isStrong():
		r.awaitReadIndex(q)
	default:
		q.add()
	}
}

// isStrong reports whether q is a wire.QueryRequest that needs a read index. Requests of other
// types ask for theirs when they are served.
func (q *queuedQuery) isStrong() bool {
	m, ok := q.message.(*wire.QueryRequest)
	return ok && m.Strong
}

// awaitReadIndex adds a strong query to its backlog once its read index is applied. Its handler can
// then run in the turn that admits it, so that turn knows what it has cost. In the opposite order,
// a turn would have to run all queries that were admitted during a round trip to the followers.
func (r *Replica) awaitReadIndex(q *queuedQuery) {
	c := q.call()
	if !r.admit(c, q.message) || !r.initialized(c) || !r.leading(c) || !r.canQueueRead(c) {
		q.release()
		if q.class != cheapQuery && q.backlog.countRejection(r.Group.Now()) > maxExpensive {
			r.out.Pause = append(r.out.Pause, c.conn) // no allowance has slowed it down
		}
		return
	}
	r.queries.strongArrived = true
	r.reads.addRead(read{call: c, serve: q.add, dropped: q.release})
}

// refuse replies BUSY and pauses the connection until the next tick, because a client that does not
// back off would only cause more refusals.
func (r *Replica) refuse(c call, quota, why string) {
	r.throttled(c.conn, quota)
	invariant.Sometimes("replica: refused one question too many")
	code := wire.CodeNone
	if quota == cancelsQuota {
		code = wire.CodeCancelQuota
	}
	r.busyWith(c, code, why)
	r.out.Pause = append(r.out.Pause, c.conn)
}

// turnBudget is the work that each class has done in the current turn.
type turnBudget [queryClasses]int

// answerQueries answers queries until each class has used its part of the turn.
func (r *Replica) answerQueries(used *turnBudget) {
	// A client sends a FINISH behind its next query. If that is proposed before the query's read index
	// is requested, even a list that settles nothing usually shows the client's last payment.
	if r.queries.strongArrived {
		r.queries.strongArrived = false
		r.queue.releaseFinishes()
	}
	for class, c := range r.queries.classes {
		for len(c.order) > 0 && !c.stalled && used[class] < turnWork {
			q := c.next(r.lendsTo, r.options.Unsent)
			if q == nil {
				break
			}
			work := r.serveQueued(q)
			used[class] += work
			r.queries.spare.queryWork += work
		}
	}
}

// serveQueued serves a query whose turn has come, and returns the work that this has taken in the
// event loop.
func (r *Replica) serveQueued(q *queuedQuery) int {
	b, m := q.backlog, q.message
	if !isLookup(m) {
		r.queue.releaseFinishes()
	}
	bill := &bill{cost: r.costOf(m), borrowed: r.borrows(q)}
	if b.rotation.allowance != nil {
		b.rotation.yield(b.holder) // cheap queries skip this, because a round of them takes only a few turns
		if !bill.borrowed {
			bill.chargeTo(b)
		}
	}
	if bill.borrowed {
		invariant.Sometimes("replica: a query borrowed spare time")
	}
	bill.loopWork = bill.work
	r.answerOrDelay(q.call(), func() { r.serve(b.conn, m, bill) })
	return bill.loopWork
}
