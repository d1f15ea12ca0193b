package ledger

import (
	"container/heap"

	"raftbank/internal/core/accounts"
)

// This file applies a forced capture to its hold (models/force.pml). That happens only after the
// commit: the vote on a forced capture does not depend on the hold.

// lowerLinkedHold reduces the hold that a forced capture names, after the capture has committed. It
// ignores other operations. Like endIfEmptied, it writes rows of its own, which Replay applies
// separately. To release the rest, it looks up the hold's id, which can read an old row.
func (s *State) lowerLinkedHold(op Operation) {
	link, ok := op.HoldLink()
	payer := op[0].Debit()
	if !ok || s.accounts.Find(payer, 0) == accounts.NoSlot {
		return
	}
	if link.ReleaseRest {
		if _, used := s.find(link.Hold); !used {
			s.applyCancel(link.Hold, ReasonCancelled)
		}
	}
	h := s.holds.get(s.holds.find(link.Hold))
	if h.Payer != payer { // also if there is no such hold
		return
	}
	end := h.End
	if link.ReleaseRest && !h.Reserved.IsZero() {
		// The hold cannot end while a capture is prepared on it, and this commit cannot wait. The
		// hold's expiry therefore moves to the present.
		end = min(end, max(1, s.timeNs/1e9))
	}
	s.lowerHold(link.Hold, op[0].amount(), end)
	if link.ReleaseRest || h.Rest.IsZero() {
		release := Transfer{ID: link.Hold, Debit: payer, Kind: KindRelease}.Record()
		s.endHold(&release, true)
	}
}

// lowerHold counts up to an amount of a hold as captured, and sets its expiry. The money has
// already left the balance.
func (s *State) lowerHold(id TransferID, amount Amount, end int64) {
	at := s.holds.find(id)
	h := s.holds.get(at)
	amount = h.loweredBy(amount)
	if at == 0 || amount.IsZero() && end == h.End {
		return
	}
	slot := int(h.slot)
	a := s.accounts.Edit(slot)
	a.Held = a.Held.MustSub(amount)
	h.take(amount)
	h.End = end
	s.holds.due[h.due].end = s.dueAt(h)
	heap.Fix(&s.holds, int(h.due))

	row := s.newRow(RowHoldLowered, Committed, s.audit.epoch)
	row.Prev = h.Row + 1
	lowered := Transfer{ID: id, Debit: h.Payer, Credit: h.Payee, Amount: amount, UserData: uint64(end), Currency: h.Currency, Kind: KindRelease}
	s.write(row, Operation{lowered.Record()}, []posting{{slot: slot}})
	s.accounts.CheckFloor(slot)
}

// loweredBy returns how much a forced capture of an amount takes from the hold.
func (h *hold) loweredBy(amount Amount) Amount {
	free := h.unreserved()
	if amount.Cmp(free) > 0 {
		return free
	}
	return amount
}
