package replica

import (
	"iter"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// transferRequest is what the items of a TRANSFER or a PREPARE have in common.
type transferRequest struct {
	call    call
	kind    ledger.CommandKind
	actors  ledger.Actors
	tickets wire.Tickets
	again   bool // the client may have sent the request before
	split   bool // as in waiter
	// unchecked has the items whose rights could not be checked, because of damaged blocks.
	unchecked prereads
}

// transferItem is one operation of a TRANSFER or a PREPARE.
type transferItem struct {
	number uint32 // its position in the request
	op     ledger.Operation
	digest *ledger.Digest // nil for a single-shard transfer
}

// itemsOf yields the items of a request, given as a command.
func itemsOf(cmd *ledger.Command) iter.Seq[transferItem] {
	return func(yield func(transferItem) bool) {
		var it transferItem
		for rest := cmd.Records; len(rest) > 0; it.number++ {
			it.op, rest = ledger.First(rest)
			if cmd.Digests != nil {
				it.digest = &cmd.Digests[it.number]
			}
			if !yield(it) {
				return
			}
		}
	}
}

// admission collects items of a request for one command.
type admission struct {
	transferRequest
	r       *Replica
	records []ledger.Record
	digests []ledger.Digest
	waiters []waiter
	grows   growth
	disk    diskAdmission
}

func (r *Replica) newAdmission(request transferRequest) admission {
	return admission{transferRequest: request, r: r, disk: r.newDiskAdmission()}
}

// add answers an item if it needs no log entry or cannot have one yet, and collects it otherwise.
func (a *admission) add(it transferItem) {
	r, op := a.r, it.op
	w := oneWaiter(a.call, it.number)
	if cause := a.unchecked.failure(it.number); cause != nil {
		r.delayItem(a.call, it.number, cause, ledger.ReasonNone)
		return
	}
	if r.answeredAtOnce(op, it.digest, w, a.again) {
		return
	}
	w.tickets = a.tickets
	if w.tickets != nil && r.refusedAsStale(op, &w) {
		return
	}
	if !a.disk.admit(it.number, op) {
		return
	}
	if !a.grows.admitOperation(r, op) {
		r.refuseForMemory(w)
		return
	}
	a.records = append(a.records, op...)
	if it.digest != nil {
		a.digests = append(a.digests, *it.digest)
	}
	if n := len(a.waiters); n > 0 && a.waiters[n-1].item+a.waiters[n-1].count == it.number {
		a.waiters[n-1].count++
		return
	}
	w.split = a.split
	a.waiters = append(a.waiters, w)
}

// propose queues the collected items. It returns their proposal, or nil if there are none.
func (a *admission) propose() *proposal {
	if len(a.waiters) == 0 {
		return nil
	}
	q := &a.r.queue
	cmd := ledger.Command{Kind: a.kind, Records: slices.Clip(a.records), Digests: slices.Clip(a.digests), Actors: actorsFor(a.waiters, a.actors)}
	q.add(cmd, a.waiters, len(a.records)*ledger.RecordSize+len(a.digests)*len(ledger.Digest{}))
	q.reserveGrowth(a.grows, nil)
	return q.open[len(q.open)-1]
}
