package replica

import (
	"slices"

	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
	"raftbank/internal/support/quota"
)

// rotation serves the connections that have queries of one class in round-robin order.
type rotation struct {
	all   map[uint64]*backlog // by connection; an entry stays until its connection closes
	order []*backlog          // the backlogs that are not empty; the first is served next
	// allowance is nil for cheap queries, which have no limit per tick.
	allowance *allowance
	// memory is charged for each query from its arrival until it leaves its backlog.
	memory *quota.Quota
	// stalled is set when none of the waiting connections can be served. The next tick, query or
	// refund clears it.
	stalled bool
}

// backlog holds one connection's queries of one class.
type backlog struct {
	rotation *rotation
	conn     uint64
	holder   quota.Holder
	queries  []*queuedQuery
	delayed  int // how many queries at the front have already been counted as throttled
	// others counts the queries that are not lists, including those that await their read index.
	others int
	// rejected counts the strong queries that were rejected on arrival in the tick rejectedAt.
	rejected   int
	rejectedAt uint64
	used       bool // a query has been added
	closed     bool
}

// queuedQuery is a query that has arrived, and has not been served yet.
type queuedQuery struct {
	message   wire.Message
	backlog   *backlog
	arrivedAt uint64 // tick
	class     queryClass
}

// isList reports whether q is a wire.QueryRequest of the class expensiveQuery.
func (q *queuedQuery) isList() bool {
	return q.class == expensiveQuery && wire.TypeOf(q.message) == wire.TypeQuery
}

func (q *queuedQuery) call() call {
	return call{conn: q.backlog.conn, request: wire.HeaderOf(q.message).Request}
}

func (q *queuedQuery) bytes() int {
	if q.isList() {
		return wire.MemoryOf(q.message) + listBytes
	}
	return wire.MemoryOf(q.message)
}

// reserve charges a query to its holder's memory, and reports whether the quota allows that.
func (q *queuedQuery) reserve() bool {
	b := q.backlog
	if !b.rotation.memory.Take(b.holder, q.bytes()) {
		return false
	}
	if !q.isList() {
		b.others++
	}
	return true
}

// release undoes reserve.
func (q *queuedQuery) release() {
	b := q.backlog
	b.rotation.memory.Release(b.holder, q.bytes())
	if !q.isList() {
		b.others--
		invariant.Check(b.others >= 0, "a query is released once")
	}
}

// backlogOf returns a connection's backlog, and creates it if necessary.
func (c *rotation) backlogOf(conn uint64, holder quota.Holder) *backlog {
	b := c.all[conn]
	if b == nil {
		b = &backlog{rotation: c, conn: conn, holder: holder}
		c.all[conn] = b
	}
	return b
}

// add appends a reserved query to its backlog, or releases it if its connection has ended. A
// connection's first query goes to the front of the rotation, unless its holder already has queries
// waiting.
func (q *queuedQuery) add() {
	b, c := q.backlog, q.backlog.rotation
	if b.closed {
		q.release()
		return
	}
	if len(b.queries) == 0 {
		position := len(c.order)
		sameHolder := func(other *backlog) bool { return other.holder == b.holder }
		if !b.used && !slices.ContainsFunc(c.order, sameHolder) {
			position = 0
		}
		c.order = slices.Insert(c.order, position, b)
	}
	b.queries = append(b.queries, q)
	b.used = true
	c.stalled = false
}

// countRejection returns how many queries have been rejected in this tick, including one more.
func (b *backlog) countRejection(now uint64) int {
	if b.rejectedAt != now {
		b.rejectedAt = now
		b.rejected = 0
	}
	b.rejected++
	return b.rejected
}

// pop removes and releases the first query. The caller must keep rotation.order up to date.
func (b *backlog) pop() *queuedQuery {
	q := b.queries[0]
	b.queries[0] = nil
	b.queries = b.queries[1:]
	b.delayed = max(b.delayed-1, 0)
	q.release()
	return q
}

// mayServe reports whether there is time for a query. lends is Replica.lendsTo.
func (c *rotation) mayServe(q *queuedQuery, lends func(*queuedQuery) bool) bool {
	return c.allowance == nil || c.allowance.permits(q.backlog.holder) || lends(q)
}

// next removes and returns a query of the first connection that may be served and is reading its
// replies. It returns nil if there is none. unsent may be nil.
func (c *rotation) next(lends func(*queuedQuery) bool, unsent func(conn uint64) int) *queuedQuery {
	for range c.order {
		b := c.order[0]
		c.order = c.order[1:]
		if !c.mayServe(b.queries[0], lends) || unsent != nil && unsent(b.conn) > maxUnsentBytes {
			c.order = append(c.order, b)
			continue
		}
		q := b.pop()
		if len(b.queries) > 0 {
			c.order = append(c.order, b)
		}
		return q
	}
	c.stalled = true
	return nil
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

// drop removes and releases the queries that match, and returns their calls.
func (c *rotation) drop(match func(*queuedQuery) bool) (calls []call) {
	c.order = slices.DeleteFunc(c.order, func(b *backlog) bool {
		b.queries = slices.DeleteFunc(b.queries, func(q *queuedQuery) bool {
			if !match(q) {
				return false
			}
			calls = append(calls, q.call())
			b.delayed = max(b.delayed-1, 0)
			q.release()
			return true
		})
		return len(b.queries) == 0
	})
	return calls
}

// expire is like drop for the queries that have arrived before a tick. It looks only at the front
// of each backlog.
func (c *rotation) expire(before uint64) (calls []call) {
	c.order = slices.DeleteFunc(c.order, func(b *backlog) bool {
		for len(b.queries) > 0 && b.queries[0].arrivedAt < before {
			calls = append(calls, b.pop().call())
		}
		return len(b.queries) == 0
	})
	return calls
}

// close drops the queries of a connection that has ended.
func (c *rotation) close(conn uint64) {
	b := c.all[conn]
	if b == nil {
		return
	}
	for len(b.queries) > 0 {
		b.pop()
	}
	b.closed = true
	delete(c.all, conn)
	c.order = slices.DeleteFunc(c.order, func(other *backlog) bool { return other == b })
}
