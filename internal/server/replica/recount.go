package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/support/invariant"
	"raftbank/internal/support/quota"
)

const (
	// countSlice is the default of Limits.CountSlice. Counting that many accounts takes a few
	// milliseconds. A smaller slice would let audits time out on a busy server, which may make only
	// 20 turns a second.
	countSlice = 1 << 18
	// After a count, the next count waits one tick for every accountsPerPauseTick accounts, so that
	// repeated requests leave time for payments. maxCountPauseTicks caps that pause, because the
	// check that money is conserved needs two counts in a row.
	accountsPerPauseTick = 1 << 15
	maxCountPauseTicks   = 5
	// maxCountWaiters is the quota of requests that wait for a count. One token holder can use half.
	maxCountWaiters = 128
)

// recounts runs counts. A count adds up all accounts for the requests that need their totals, one
// slice of the accounts in each turn. A request never joins a running count, which may be older
// than the request's read index. All requests that arrive during a count share the next count, so
// no caller waits for more than two.
type recounts struct {
	count      *ledger.Count // nil if none is running
	walk       *ledger.Walk  // the running count's progress through the accounts
	served     []countWaiter // requests that the running count will answer
	waiting    []countWaiter // requests for the next count
	quota      *quota.Quota
	pauseUntil uint64 // no count begins before this tick
}

// countWaiter is a request that waits for a count.
type countWaiter struct {
	call   call
	holder quota.Holder
	done   func(*ledger.Count)
}

// ready reports whether step would do anything.
func (q *recounts) ready(now uint64) bool {
	return q.count != nil || len(q.waiting) > 0 && now >= q.pauseUntil
}

// step counts the next slice of the accounts, and answers the requests if that completes the count.
func (q *recounts) step(state *ledger.State, now uint64, slice int) {
	if !q.ready(now) {
		return
	}
	if q.count == nil {
		q.count, q.walk = state.BeginCount()
		q.served, q.waiting = q.waiting, nil
	}
	if !q.walk.Step(slice) {
		return
	}
	if state.RowCount() > q.count.Rows {
		invariant.Sometimes("replica: rows were written during a count")
	}
	for _, w := range q.served {
		q.quota.Release(w.holder, 1)
		w.done(q.count)
	}
	rest := min(state.Customers()/accountsPerPauseTick, maxCountPauseTicks)
	*q = recounts{waiting: q.waiting, quota: q.quota, pauseUntil: now + uint64(rest)}
}

// calls returns the requests that wait.
func (q *recounts) calls() (calls []call) {
	for _, w := range slices.Concat(q.served, q.waiting) {
		calls = append(calls, w.call)
	}
	return calls
}

// close drops the requests of a connection that has ended.
func (q *recounts) close(conn uint64) {
	gone := func(w countWaiter) bool {
		if w.call.conn == conn {
			q.quota.Release(w.holder, 1)
		}
		return w.call.conn == conn
	}
	q.served = slices.DeleteFunc(q.served, gone)
	q.waiting = slices.DeleteFunc(q.waiting, gone)
}

// Counting reports whether the replica is in the middle of adding up its accounts.
func (r *Replica) Counting() bool { return r.recounts.count != nil }

// recount calls done with the totals of all accounts, as of the applied entry or a later one, or
// replies BUSY. A count reads only committed state, so it continues if the replica loses
// leadership.
func (r *Replica) recount(c call, done func(*ledger.Count)) {
	holder := r.queries.holder(c.conn)
	if !r.recounts.quota.Take(holder, 1) {
		r.throttled(c.conn, scansQuota)
		r.busy(c, fmt.Sprintf("too many requests wait for the sum of all accounts: one caller can have at most %d", maxCountWaiters/2))
		return
	}
	answer := func(count *ledger.Count) { r.answerOrDelay(c, func() { done(count) }) }
	r.recounts.waiting = append(r.recounts.waiting, countWaiter{call: c, holder: holder, done: answer})
}

// answerAfterCount is like recount, for a request that depends on the placement table. It rejects
// the request if the table has changed by the end of the count.
func (r *Replica) answerAfterCount(c call, kind wire.QueryKind, answer view.AfterCount) {
	version := r.state.Version()
	r.recount(c, func(count *ledger.Count) {
		if r.state.Version() != version { // a split has moved accounts, so the count may not match the rows
			r.wrongShard(c)
			return
		}
		v := answer(r.view(), count)
		if s, ok := v.(*view.Scan); ok {
			r.queueScan(origin{calls: []call{c}, kind: kind}, s, 0)
			return
		}
		r.answerWith(c, v, nil)
	})
}
