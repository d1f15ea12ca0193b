package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// This file is the leader's part of the id check (docs/internals/protocol/ids.md). It keeps a
// lookup and a payment with the same id from missing each other. Either the payment is proposed
// first, and the lookup waits for it. Or the lookup leaves its mark first, and the payment's ticket
// is stale, so that its client has to check again.

// ticket returns the ticket that a reply to a client carries. A bank of one shard needs none.
func (r *Replica) ticket() wire.Ticket {
	if r.lead.participant == nil || r.smap.Single() {
		return wire.Ticket{}
	}
	return wire.Ticket{Term: r.lead.term, Count: r.lead.marks.count}
}

// refusedAsStale answers an item whose ticket is stale, and reports whether it did. It must be
// called in the same step in which the item would enter a proposal.
func (r *Replica) refusedAsStale(op ledger.Operation, w *waiter) bool {
	t := w.tickets.At(w.item)
	if t == (wire.Ticket{}) {
		return false
	}
	if t.Term == r.lead.term && !r.lead.marks.since(t.Count, op.ID()) {
		return false
	}
	if t.Term == r.lead.term {
		invariant.Sometimes("replica: a lookup made a ticket stale")
	}
	r.Group.Counters["stale_tickets"]++
	r.answers.result(w.call, w.item, &ledger.Result{Code: ledger.ResultStale})
	return true
}

// markLookup marks the ids of a lookup whose read index is applied. It calls read once every
// payment that has been proposed under one of them is applied.
func (r *Replica) markLookup(c call, ids []ledger.TransferID, read func()) {
	marks := &r.lead.marks
	hashes := r.scratch.hashes[:0]
	for i := range ids {
		hash := marks.hash.Of(&ids[i])
		marks.add(hash, r.Group.Now())
		hashes = append(hashes, hash)
	}
	r.scratch.hashes = hashes
	if p := r.queue.newestWith(hashes, &marks.hash); p != nil {
		invariant.Sometimes("replica: a lookup waited for a proposal with its id")
		r.reads.addAfter(p, c, read)
		return
	}
	read()
}

// newestWith returns the newest proposal with an operation whose id has one of the hashes, or nil.
func (q *queue) newestWith(hashes []uint64, hash *ledger.IDHash) *proposal {
	for _, proposals := range [...][]*proposal{q.open, q.proposed} {
		for _, p := range slices.Backward(proposals) {
			ids := p.operationIDs(hash)
			if ids != nil && slices.ContainsFunc(hashes, func(h uint64) bool { return ids.get(h) != 0 }) {
				return p
			}
		}
	}
	return nil
}

// operationIDs returns the ids of a proposal's operations, or nil if it has none. It builds the
// table on demand, so that payments cost nothing while no lookup arrives.
func (p *proposal) operationIDs(hash *ledger.IDHash) *hashTable {
	if p.ids != nil {
		return p.ids
	}
	records := 0
	for i := range p.commands {
		records += len(p.commands[i].Records)
	}
	if records == 0 {
		return nil
	}
	p.ids = new(newHashTable(records))
	for i := range p.commands {
		for it := range itemsOf(&p.commands[i]) {
			id := it.op.ID()
			p.ids.put(hash.Of(&id), 1)
		}
	}
	return p.ids
}
