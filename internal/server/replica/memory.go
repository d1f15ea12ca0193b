package replica

import "raftbank/internal/core/ledger"

// All replicas keep the same accounts and holds in memory, so they would all run out of it at once.
// The leader therefore proposes none beyond Limits.StateBytes. Such a refusal is not logged and is
// not final, and it concerns one item, so the other items of a request are served.

// refuseForMemory answers items for which there is no memory.
func (r *Replica) refuseForMemory(items ...waiter) {
	for _, w := range items {
		r.Group.Counters["refused_for_memory"]++
		r.answers.result(w.call, w.item, &ledger.Result{Code: ledger.ResultDefer, Reason: ledger.ReasonFull})
	}
}

// holdShare is the fraction of Limits.StateBytes that holds may take even if accounts have used it
// up. Holds are payments between existing accounts, which a flood of new accounts must not stop.
const holdShare = 4

// growth is the memory that the items of one request will take once they are applied.
type growth ledger.Footprint

// expected returns the footprint after everything that is on its way through the log, and g.
func (g *growth) expected(r *Replica) ledger.Footprint {
	f := r.state.Footprint()
	f.AccountBytes += r.queue.growth.AccountBytes + g.AccountBytes
	f.HoldBytes += r.queue.growth.HoldBytes + g.HoldBytes
	return f
}

// admitChange reports whether a change may be proposed, and counts it. An opening of an account that
// exists always may.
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

// admitOperation is admitChange for an operation. A hold whose id is known always may be proposed.
func (g *growth) admitOperation(r *Replica, op ledger.Operation) bool {
	limit := r.options.Limits.StateBytes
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

// expect charges a growth to the newest open proposal, until that is applied or dropped. The refused
// items are answered together with the proposal's own.
func (q *queue) expect(g growth, refused []waiter) {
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
