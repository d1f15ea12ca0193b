package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
	"raftbank/internal/support/quota"
)

// Applying a transfer looks up its id, and a refund also its payment. If those rows are on disk, the
// leader reads them first (lookups.go), while the request's other items go on. It then reports final
// outcomes without a log entry, and proposes the rest as usual. Apply still checks every id, so no
// decision depends on this file.

const (
	// cachedRows is how many of the newest rows on disk are likely to be in every replica's page
	// cache. A refund of an earlier payment is called old.
	cachedRows = 1 << 17
	// maxOldRefunds is the number of old refunds in flight at which further ones wait. Every replica
	// reads a refund's payment while it applies the entry, so they go as fast as the disks allow, and
	// another payment waits for only a few of them.
	maxOldRefunds = 16
	// oldBytes is the quota of the requests that have waiting items.
	oldBytes = 32 << 20
)

// oldRequests holds a leader's requests that have waiting items.
type oldRequests struct {
	waiting []*oldRequest
	memory  *quota.Quota
	due     bool // admitWaiting may be able to admit something
}

// oldRequest is the waiting items of a TRANSFER or a PREPARE.
type oldRequest struct {
	transferRequest
	holder quota.Holder
	bytes  int         // charged to oldRequests.memory
	groups []*oldGroup // in the order of the request
	// proposed is set once any item of the request may be in the log. A status would apply to that
	// item too, so the others can then only be refused one by one.
	proposed bool
}

// oldGroup is the items that wait for one job.
type oldGroup struct {
	items []waitingItem
	job   *job
	read  bool // the job has ended
}

type waitingItem struct {
	transferItem
	needs
}

// needs is what an item needs from the disk. It is zero for nearly all items.
type needs struct {
	id, payment prereads // at most one each
	oldRefund   bool
}

// oldItems returns the needs of the operations that have any, by number. It is nil if none has.
func (r *Replica) oldItems(records []ledger.Record) (old map[uint32]needs) {
	for item, op := range r.state.ScreenOperations(records) {
		n := needs{id: r.addPreread(nil, item, func(p *ledger.Prefetch) { p.Operation(op) })}
		if payment, refund := op.RefundOf(); refund {
			n.payment = r.addPreread(nil, item, func(p *ledger.Prefetch) { p.Refunded(op) })
			n.oldRefund = n.payment != nil && r.state.MayBeOld(payment, cachedRows)
		}
		if n.id == nil && n.payment == nil {
			continue
		}
		if old == nil {
			old = map[uint32]needs{}
		}
		old[uint32(item)] = n
	}
	return old
}

// acceptWithOld admits the items of a request that need no disk, and lets the others wait. An item
// also waits behind an earlier one with the same customer, whose money it may be about to spend.
func (r *Replica) acceptWithOld(request transferRequest, cmd *ledger.Command, old map[uint32]needs) {
	request.split = true
	now := r.newAdmission(request)
	now.records = make([]ledger.Record, 0, len(cmd.Records))
	later := &oldRequest{transferRequest: request, holder: r.queries.holder(request.call.conn)}
	customers := waitingCustomers{}
	reads := 0
	for it := range itemsOf(cmd) {
		n, needsDisk := old[it.number]
		if !needsDisk && !customers.anyOf(it.op) {
			now.add(it)
			continue
		}
		customers.add(it.op)
		if needsDisk {
			if reads%idsPerJob == 0 {
				later.groups = append(later.groups, &oldGroup{})
			}
			reads++
		}
		g := later.groups[len(later.groups)-1]
		g.items = append(g.items, waitingItem{it, n})
	}
	later.proposed = len(now.waiters) > 0
	now.refuseForDiskSpace(false)
	now.propose()
	r.lookUpOld(later, len(cmd.Records)*ledger.RecordSize+len(later.groups)*jobBytes)
}

// waitingCustomers has the customers' accounts that the waiting items of a request name.
type waitingCustomers map[shard.Account]bool

func (w waitingCustomers) add(op ledger.Operation) {
	for i := range op.Parts() {
		for _, a := range op[i].Accounts() {
			w[a] = a != 0 && !a.OfBank()
		}
	}
}

func (w waitingCustomers) anyOf(op ledger.Operation) bool {
	return slices.ContainsFunc(op.Parts(), func(part ledger.Record) bool { return w[part.Debit()] || w[part.Credit()] })
}

func (g *oldGroup) prereads() (all prereads) {
	for i := range g.items {
		all = append(all, g.items[i].id...)
		all = append(all, g.items[i].payment...)
	}
	return all
}

// lookUpOld queues the jobs of a request. They have no calls, because a job that is dropped replies
// BUSY.
func (r *Replica) lookUpOld(q *oldRequest, bytes int) {
	lookups := make([]*job, len(q.groups))
	for i, g := range q.groups {
		g.job = g.prereads().job(r.options.Damage)
		g.job.done = func() { r.answerFinal(q, g) }
		lookups[i] = g.job
	}
	if r.lead.old.memory.Take(q.holder, bytes) {
		q.bytes = bytes
	}
	if q.bytes == 0 || !r.queueLookups(&r.jobs.pools[oldIDPool], q.call, 0, lookups) {
		r.busy(q.refusable(), tooManyReads)
		r.refuseWaiting(q)
		return
	}
	r.lead.old.waiting = append(r.lead.old.waiting, q)
}

// answerFinal answers the items of a group that must not be proposed, after its job.
func (r *Replica) answerFinal(q *oldRequest, g *oldGroup) {
	if g.job.dropped {
		return
	}
	r.state.WithPrefetched(g.prereads().fetched(), func() {
		g.items = slices.DeleteFunc(g.items, func(it waitingItem) bool { return r.answeredAfterReading(q, it) })
	})
	// Free the rows while the group waits.
	g.job.run = nil
	for i := range g.items {
		g.items[i].id, g.items[i].payment = nil, nil
	}
	g.read = true
	r.lead.old.due = true
}

// answeredAfterReading answers an item if it needs a damaged block or its id has a final outcome, and
// reports whether it did. The retry of a refund does not need the payment.
func (r *Replica) answeredAfterReading(q *oldRequest, it waitingItem) bool {
	if cause := it.id.failure(it.number); cause != nil {
		r.delayItem(q.call, it.number, cause, ledger.ReasonNone)
		return true
	}
	if r.answeredAsFinal(q, it.transferItem) {
		return true
	}
	cause := it.payment.failure(it.number)
	if cause != nil && !r.state.Knows(it.op.ID()) {
		r.delayItem(q.call, it.number, cause, ledger.ReasonTimedOut)
		return true
	}
	return false
}

// answeredAsFinal answers an item as apply would if its id has a final outcome, and reports whether
// the item has an answer.
func (r *Replica) answeredAsFinal(q *oldRequest, it transferItem) bool {
	w := oneWaiter(q.call, it.number)
	if q.again {
		return r.answeredAsRetry(it.op, it.digest, w)
	}
	res, final := r.state.FinalResult(it.op, it.digest)
	if final {
		invariant.Sometimes("replica: answered an old id without a log entry")
		r.options.Keys.CompareText(r.state, it.op, &res, res.TimeNs != 0)
		r.answerTransfer(it.op, it.digest, &res, w)
	}
	return final
}

// admitWaiting admits the items whose jobs have ended. A request that gets a turn moves to the
// back, so that requests share the pace of old refunds.
func (r *Replica) admitWaiting() {
	old := &r.lead.old
	if !old.due {
		return
	}
	old.due = false
	var served []*oldRequest
	old.waiting = slices.DeleteFunc(old.waiting, func(q *oldRequest) bool {
		before := len(q.groups)
		for len(q.groups) > 0 && r.isReady(q.groups[0]) {
			r.admitGroup(q)
		}
		if len(q.groups) == 0 {
			old.end(q)
		} else if len(q.groups) < before {
			served = append(served, q)
		}
		return len(q.groups) < before
	})
	old.waiting = append(old.waiting, served...)
}

// isReady reports whether a group waits neither for its job nor for earlier old refunds.
func (r *Replica) isReady(g *oldGroup) bool {
	limit := maxOldRefunds
	if r.Group.Distant() { // most of them are then in the network, and not waiting for a disk
		limit *= burstEntries
	}
	return g.read && (g.oldRefunds() == 0 || r.queue.oldRefunds() < limit)
}

func (g *oldGroup) oldRefunds() (n int) {
	for i := range g.items {
		if g.items[i].oldRefund {
			n++
		}
	}
	return n
}

// admitGroup admits the first group of a request, with the checks whose result may have changed
// during its wait. If the log has no capacity, it refuses all groups.
func (r *Replica) admitGroup(q *oldRequest) {
	g := q.groups[0]
	prepares := 0
	if q.kind == ledger.CmdPrepare {
		prepares = len(g.items)
	}
	if len(g.items) > 0 && !r.hasCapacity(q.refusable(), prepares) {
		r.refuseWaiting(q)
		return
	}
	q.groups = q.groups[1:]
	a := r.newAdmission(q.transferRequest)
	for _, it := range g.items {
		a.add(it.transferItem)
	}
	a.refuseForDiskSpace(len(q.groups) == 0 && !q.proposed)
	if p := a.propose(); p != nil {
		invariant.Sometimes("replica: proposed an item that had waited for a lookup")
		p.oldRefunds += g.oldRefunds()
		q.proposed = true
	}
}

// refusable returns the call to which a status may be sent, or the zero call, which gets no reply.
func (q *oldRequest) refusable() call {
	if q.proposed {
		return call{}
	}
	return q.call
}

// refuseWaiting ends a request after a refusal of q.refusable(). If that could not be sent, each
// waiting item is reported as dropped.
func (r *Replica) refuseWaiting(q *oldRequest) {
	if q.proposed {
		for _, g := range q.groups {
			for _, it := range g.items {
				r.answers.result(q.call, it.number, &ledger.Result{Code: ledger.ResultDefer, Reason: ledger.ReasonTimedOut})
			}
		}
	}
	r.lead.old.end(q)
}

// end discards what is left of a request. The next tick removes its jobs from the pool.
func (o *oldRequests) end(q *oldRequest) {
	for _, g := range q.groups {
		g.job.dropped = true
	}
	q.groups = nil
	o.memory.Release(q.holder, q.bytes)
	q.bytes = 0
}

// drop discards all waiting items, and returns their requests.
func (o *oldRequests) drop() []call {
	calls := o.calls()
	for _, q := range o.waiting {
		o.end(q)
	}
	o.waiting = nil
	return calls
}

// close discards the waiting items of a connection that has ended.
func (o *oldRequests) close(conn uint64) {
	o.waiting = slices.DeleteFunc(o.waiting, func(q *oldRequest) bool {
		if q.call.conn == conn {
			o.end(q)
		}
		return q.call.conn == conn
	})
}

// retry makes admitWaiting check the waiting requests again.
func (o *oldRequests) retry() { o.due = len(o.waiting) > 0 }

func (o *oldRequests) calls() (calls []call) {
	for _, q := range o.waiting {
		calls = append(calls, q.call)
	}
	return calls
}
