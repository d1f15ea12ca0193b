package replica

import "raftbank/internal/core/ledger"

// All replicas keep the same accounts and holds in memory, so they would all run out of memory at
// once. The leader therefore proposes no new accounts or holds beyond Limits.StateBytes. Such a
// refusal is not logged, so a retry can succeed later. It applies to a single item, and the
// request's other items are served.

// refuseForMemory answers items for which there is no memory.
func (r *Replica) refuseForMemory(items ...waiter) {
	for _, w := range items {
		r.Group.Counters["refused_for_memory"]++
		r.answers.result(w.call, w.item, &ledger.Result{Code: ledger.ResultDefer, Reason: ledger.ReasonFull})
	}
}

// Holds may use 1/holdShare of Limits.StateBytes even if accounts have exhausted the limit. Holds
// are payments between existing accounts, and a flood of new accounts must not block them.
const holdShare = 4

// growth is the memory that the ledger will need for some items once they are applied.
type growth ledger.Footprint

// expected returns what the footprint will be once g and all queued proposals are applied.
func (g *growth) expected(r *Replica) ledger.Footprint {
	f := r.state.Footprint()
	f.AccountBytes += r.queue.growth.AccountBytes + g.AccountBytes
	f.HoldBytes += r.queue.growth.HoldBytes + g.HoldBytes
	return f
}

// admitChange reports whether there is memory for a change, and if so adds it to g. Opening an
// account that already exists needs none, and is always admitted.
func (g *growth) admitChange(r *Replica, c ledger.Change) bool {
	name, bytes, opens := c.Opens()
	limit := r.options.Limits.StateBytes
	if !opens || limit == 0 {
		return true
	}
	if _, exists := r.state.Find(name); exists {
		return true
	}
	if g.expected(r).Total()+bytes > limit {
		return false
	}
	g.AccountBytes += bytes
	return true
}

// admitOperation is like admitChange, for an operation. A hold whose id is known is always
// admitted.
func (g *growth) admitOperation(r *Replica, op ledger.Operation) bool {
	limit := max(r.options.Limits.StateBytes, r.options.Limits.HoldStateBytes)
	if !op.PlacesHold() || limit == 0 {
		return true
	}
	if f := g.expected(r); f.Total()+ledger.HoldBytes <= limit || f.HoldBytes+ledger.HoldBytes <= limit/holdShare {
		g.HoldBytes += ledger.HoldBytes
		return true
	}
	_, known := r.state.Lookup(op.ID())
	return known
}

// reserveGrowth charges g to the newest open proposal, until that is applied or dropped. The
// refused items are answered together with the proposal's own.
func (q *queue) reserveGrowth(g growth, refused []waiter) {
	p := q.open[len(q.open)-1]
	p.refused = append(p.refused, refused...)
	p.growth.add(g)
	q.growth.add(g)
}

func (g *growth) add(other growth) {
	g.AccountBytes += other.AccountBytes
	g.HoldBytes += other.HoldBytes
}

func (g *growth) remove(other growth) {
	g.AccountBytes -= other.AccountBytes
	g.HoldBytes -= other.HoldBytes
}
