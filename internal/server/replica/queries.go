package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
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
// ask for thousands of rows, so queries are charged by their estimated work (estimates.go), not by
// their number. Transfers, PREPAREs and FINISHes never wait here.
type queries struct {
	classes   [queryClasses]rotation
	memory    *quota.Quota      // bytes of the waiting queries
	tokens    map[uint64]string // token name by connection; empty if the bank requires no tokens
	load      load
	throttles throttles
}

// rotation serves the connections that have queries of one class in round-robin order.
type rotation struct {
	all   map[uint64]*backlog // by connection; an entry stays until its connection closes
	order []*backlog          // the backlogs that are not empty; the first is served next
	// allowance is nil for cheap queries, which have no limit per tick.
	allowance *allowance
	// stalled is set when none of the waiting connections can be served. The next tick or query
	// clears it.
	stalled bool
}

// backlog holds one connection's queries of one class.
type backlog struct {
	conn    uint64
	holder  quota.Holder
	queries []wire.Message
	delayed int // how many queries at the front have already been counted as throttled
}

func (q *queries) init(state *ledger.State) {
	q.memory, q.tokens = quota.New(queuedBytes), map[uint64]string{}
	q.throttles = newThrottles()
	q.load.applied, _ = state.Applied()
	q.load.rowCount = state.RowCount()
	for i, g := range q.load.grants() {
		c := &q.classes[i]
		c.all = map[uint64]*backlog{}
		if queryClass(i) != cheapQuery {
			c.allowance = &allowance{left: g.saved, used: map[quota.Holder]int{}}
			c.allowance.renew(g)
		}
	}
}

// Identify records the name of a connection's token, so that all connections with that name share
// one quota. Call it before StepClient. CloseConn forgets the name.
func (r *Replica) Identify(conn uint64, token string) { r.queries.tokens[conn] = token }

func (q *queries) holder(conn uint64) quota.Holder { return quota.HolderOf(q.tokens[conn], conn) }

// connected reports whether a connection that has sent a query is still open.
func (q *queries) connected(conn uint64) bool {
	return slices.ContainsFunc(q.classes[:], func(c rotation) bool { return c.all[conn] != nil })
}

// ready reports whether a turn would answer a query.
func (q *queries) ready() bool {
	for i := range q.classes {
		if c := &q.classes[i]; len(c.order) > 0 && !c.stalled {
			return true
		}
	}
	return false
}

// renewAllowances starts a tick for each class.
func (r *Replica) renewAllowances() {
	q := &r.queries
	for i, g := range q.load.grants() {
		c := &q.classes[i]
		c.stalled = false
		if c.allowance == nil {
			continue
		}
		for _, b := range c.order {
			for ; b.delayed < len(b.queries) && !c.allowance.permits(b.holder); b.delayed++ {
				r.throttled(b.conn, queryClass(i).quota())
			}
		}
		c.allowance.renew(g)
	}
	applied, _ := r.state.Applied()
	q.load.tick(applied, r.state.RowCount())
}

// conns returns the connections that have queued queries, possibly with duplicates.
func (q *queries) conns() (conns []uint64) {
	for i := range q.classes {
		for _, b := range q.classes[i].order {
			conns = append(conns, b.conn)
		}
	}
	return conns
}

// close drops the queries of a connection that has ended.
func (q *queries) close(conn uint64) {
	delete(q.tokens, conn)
	for i := range q.classes {
		c := &q.classes[i]
		if b := c.all[conn]; b != nil {
			for _, m := range b.queries {
				q.memory.Release(b.holder, wire.MemoryOf(m))
			}
			delete(c.all, conn)
			c.order = slices.DeleteFunc(c.order, func(other *backlog) bool { return other == b })
		}
	}
}

// add appends a query to its connection's backlog. A new connection goes to the front of the
// rotation, unless its holder already has queries waiting.
func (c *rotation) add(conn uint64, holder quota.Holder, m wire.Message) {
	b, position := c.all[conn], len(c.order)
	if b == nil {
		b = &backlog{conn: conn, holder: holder}
		c.all[conn] = b
		if !slices.ContainsFunc(c.order, func(other *backlog) bool { return other.holder == holder }) {
			position = 0
		}
	}
	if len(b.queries) == 0 {
		c.order = slices.Insert(c.order, position, b)
	}
	b.queries = append(b.queries, m)
	c.stalled = false
}

// next removes and returns a query of the first connection that has allowance left and is reading
// its replies. It returns nil if there is none. unsent may be nil.
func (c *rotation) next(unsent func(conn uint64) int) (b *backlog, m wire.Message) {
	if c.allowance != nil && c.allowance.left <= 0 {
		c.stalled = true
		return nil, nil
	}
	for range c.order {
		b, c.order = c.order[0], c.order[1:]
		spent := c.allowance != nil && !c.allowance.permits(b.holder)
		if spent || unsent != nil && unsent(b.conn) > maxUnsentBytes {
			c.order = append(c.order, b)
			continue
		}
		m, b.queries = b.queries[0], b.queries[1:]
		b.delayed = max(b.delayed-1, 0)
		if len(b.queries) > 0 {
			c.order = append(c.order, b)
		}
		return b, m
	}
	c.stalled = true
	return nil, nil
}

// yield moves all connections of a holder to the back of the rotation, so that a holder is served
// once per round however many connections it has.
func (c *rotation) yield(holder quota.Holder) {
	var own []*backlog
	others := c.order[:0]
	for _, b := range c.order {
		if b.holder == holder {
			own = append(own, b)
		} else {
			others = append(others, b)
		}
	}
	c.order = append(others, own...)
}

// enqueue queues a query for answerQueries, or rejects it if it is too large or too many are
// queued.
func (r *Replica) enqueue(conn uint64, m wire.Message) {
	q, c := &r.queries, call{conn: conn, request: wire.HeaderOf(m).Request}
	bound := wire.MaxQueryItems
	if wire.TypeOf(m) == wire.TypeCancel {
		bound = wire.MaxCancels
	}
	if n := wire.Items(m); n > bound {
		r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("%d ids or accounts in one request: at most %d", n, bound))
		return
	}
	class, holder := r.classOf(m), q.holder(conn)
	switch b := q.classes[class].all[conn]; {
	case class >= eventQuery && b != nil && len(b.queries) >= maxExpensive && !isStatement(m):
		r.refuse(c, class.quota(), fmt.Sprintf("too many expensive queries from this connection: %d are queued", maxExpensive))
	case !q.memory.Take(holder, wire.MemoryOf(m)):
		r.refuse(c, queuedQuota, "too many queries are queued")
	default:
		q.classes[class].add(conn, holder, m)
	}
}

// refuse replies BUSY and pauses the connection until the next tick, because a client that does not
// back off would only cause more refusals.
func (r *Replica) refuse(c call, quota, why string) {
	r.throttled(c.conn, quota)
	invariant.Sometimes("replica: refused one question too many")
	r.busy(c, why)
	r.out.Pause = append(r.out.Pause, c.conn)
}

// answerQueries answers queries until this turn's allowances are used up.
func (r *Replica) answerQueries() {
	q := &r.queries
	for i := range q.classes {
		c := &q.classes[i]
		for left := turnWork; left > 0; {
			b, m := c.next(r.options.Unsent)
			if m == nil {
				break
			}
			if !isLookup(m) {
				r.queue.releaseFinishes()
			}
			work := r.workOf(m)
			left -= work
			if c.allowance != nil {
				c.allowance.charge(b.holder, work)
				c.yield(b.holder) // cheap queries skip this, because a round of them takes only a few turns
			}
			q.memory.Release(b.holder, wire.MemoryOf(m))
			r.answerOrDelay(call{conn: b.conn, request: wire.HeaderOf(m).Request}, func() { r.serve(b.conn, m) })
		}
	}
}
