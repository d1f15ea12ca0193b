package ledger

import (
	"iter"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// PreparedLinks yields the id and the link of each forced capture that is prepared on an account
// with holds. Such a capture may already have been reported as committed.
func (s *State) PreparedLinks(a shard.Account) iter.Seq2[TransferID, HoldLink] {
	return func(yield func(TransferID, HoldLink) bool) {
		p, slot := &s.prepared, s.accounts.Find(a, 0)
		if slot == accounts.NoSlot || s.holds.of(slot).count == 0 {
			return
		}
		for at := s.accounts.At(slot).Prepared.Head; at != 0; at = p.postings[at].next {
			op := p.appendParts(s.scratch.parts[:0], &p.nodes[p.postings[at].node])
			if link, ok := op.HoldLink(); ok && !yield(op.ID(), link) {
				return
			}
		}
	}
}

// LinkedHolds has copies of the holds that prepared forced captures name. A strong read that
// includes such a capture must also lower its hold, or it would subtract the amount twice.
type LinkedHolds struct{ byID map[TransferID]*hold }

// Add copies the linked holds of an account as they are now.
func (l *LinkedHolds) Add(s *State, a shard.Account) {
	for _, link := range s.PreparedLinks(a) {
		if l.byID == nil {
			l.byID = map[TransferID]*hold{}
		}
		l.byID[link.Hold] = new(*s.holds.get(s.holds.find(link.Hold)))
	}
}

// FinishOn is Operation.FinishOn, together with what a forced capture does to its hold.
func (l *LinkedHolds) FinishOn(op Operation, sums *Sums, a shard.Account, end TransferState) {
	op.FinishOn(sums, a, end)
	link, _ := op.HoldLink()
	h := l.byID[link.Hold]
	if h == nil || end != Committed || h.Payer != a || op[0].Debit() != a {
		return
	}
	freed := h.loweredBy(op[0].amount())
	if link.ReleaseRest && h.Reserved.IsZero() {
		freed = h.Rest
	}
	h.take(freed)
	sums.Held = sums.Held.MustSub(freed)
}
