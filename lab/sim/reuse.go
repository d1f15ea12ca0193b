package sim

import (
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
)

// A shard accepts only one content under an id, but knows only the ids that were sent to it. If an
// application uses one id for a payment within shard 1 and for another within shard 2, both could
// commit. The client therefore makes an id check: before it sends a payment whose id the caller has
// chosen, it looks the id up on the shards that do not take part (docs/internals/protocol/ids.md).
//
// This file reuses ids on purpose, and checkids.go checks the outcomes.

// reuseShare is the share of the clients' operations that reuse an id, with Options.IDCheck.
const reuseShare = 0.15

// originOf returns session.Chosen if the client should check an operation's id for reuse. Like
// package client, it skips the check for holds, and for a sweep whose amount the payer's shard has
// already filled in.
func (l *workload) originOf(op ledger.Operation) session.Origin {
	if !l.w.o.IDCheck || !isPayment(op) || !op.Same(op.Request()) {
		return session.Generated
	}
	return session.Chosen
}

func isPayment(op ledger.Operation) bool {
	return !op.PlacesHold() && !op.ChangesHold()
}

// reuseID imitates an application that uses one id for different payments. It reports whether it
// sent or scheduled any.
func (l *workload) reuseID(c *clientProc) bool {
	rng := l.reuseRng
	if !l.w.o.IDCheck || !rng.chance(reuseShare) {
		return false
	}
	if known := l.recent(1); len(known) > 0 && rng.chance(0.5) { // reuse the id of a recent operation
		l.submit(c, l.drawLocal(known[0].ID))
		if rng.chance(0.3) && isPayment(known[0].op) && !l.w.check.belowLevel(known[0]) {
			l.soon(c, second, func() { l.submit(c, known[0]) }) // must still get its first outcome
		}
		return true
	}
	id := l.newID()
	rivals := []*content{l.drawLocal(id), l.drawLocal(id), l.draw(id)}
	if rng.chance(0.3) {
		rivals = append(rivals, rivals[0])
	}
	switch n := rng.IntN(4); n {
	case 0:
		l.submitAll(c, rivals)
	default: // at about the same time, mostly through one client
		for _, k := range rivals {
			through := c
			if n == 1 {
				through = pick(rng, l.w.clients)
			}
			l.soon(through, pick(rng, []int64{0, 5, 100})*millisecond, func() { l.submit(through, k) })
		}
	}
	return true
}

// drawLocal makes a transfer within one random cluster, or out of it if the cluster has only one
// account. Two such transfers often share no shard, so only the clients' id check can notice that
// they have the same id.
func (l *workload) drawLocal(id ledger.TransferID) *content {
	r := pick(l.reuseRng, withAccounts(l.w.topology)).Range
	t := ledger.Transfer{ID: id, Debit: l.accountIn(r), Credit: l.accountIn(r), Amount: ledger.Units(1)}
	for t.Credit == t.Debit {
		t.Credit = l.accountIn(r)
		if r.Len() == 1 {
			t.Credit = pick(l.reuseRng, l.accounts)
		}
	}
	return l.content(t.Record())
}
