package ledger

import (
	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// decide compares freezes and caps with an account's net amount. The rules in this file look at
// single parts, where the net hides who pays whom (models/controls.pml). They are not part of decide,
// because a replay passes older rows through that function, and lower levels accepted such parts.

// decideControls returns the refusal of an operation that decide has accepted, if there is one.
func (s *State) decideControls(op Operation, postings []posting) refusal {
	if s.marks.Level < LevelCorrections || op[0].Forced() {
		return refusal{}
	}
	for i := range postings {
		p := &postings[i]
		if p.slot == accounts.NoSlot || s.accounts.At(p.slot).State&AccountNoDebits == 0 {
			continue
		}
		if s.divertsHold(op, p) || s.marks.Level >= LevelControls && s.passesThrough(op, p.account) {
			return refusal{reason: ReasonNoDebits, account: p.account}
		}
	}
	if _, refund := op.RefundOf(); refund {
		return s.decideRefundCaps(op, postings)
	}
	return refusal{}
}

// divertsHold reports whether a posting captures a hold to another payee than the hold names. A
// frozen account allowed only that one before it was frozen.
func (s *State) divertsHold(op Operation, p *posting) bool {
	if p.captured.IsZero() {
		return false
	}
	payee := s.holds.capturedBy(&p.effect).Payee
	for i := range op.Parts() {
		if op[i].kind() == KindCapture && op[i].Credit() != payee {
			return true
		}
	}
	return false
}

// passesThrough reports whether an account pays anything but a capture or fees. Fees go to company
// accounts, out of what other owners pay the account in the same operation.
func (s *State) passesThrough(op Operation, a shard.Account) bool {
	var fees, received Amount
	for i := range op.Parts() {
		part := &op[i]
		switch {
		case part.Debit() == a && part.kind().transfers():
			if !part.Credit().OfBank() {
				return true
			}
			fees = fees.WideAdd(part.amount())
		case part.Credit() == a && !s.sameOwner(a, part.Debit()):
			received = received.WideAdd(part.amount())
		}
	}
	return fees.Cmp(received) > 0
}

// decideRefundCaps is decideCaps for a refund.
func (s *State) decideRefundCaps(refund Operation, postings []posting) refusal {
	for i := range postings {
		p := &postings[i]
		if p.slot == accounts.NoSlot || !s.accounts.At(p.slot).Capped {
			continue
		}
		capped := s.cappedEffect(refund, p.account)
		if capped.exceeds(s.accounts.Cap(p.slot), &s.accounts.At(p.slot).Sums) {
			return refusal{reason: ReasonMaxBalance, account: p.account}
		}
	}
	return refusal{}
}

// cappedEffect returns as much of an operation's effect on an account as must fit under its cap.
// Of a refund, that leaves out what other owners pay back.
func (s *State) cappedEffect(op Operation, a shard.Account) (e effect) {
	if !op.ignoresCaps() {
		return op.net(a)
	}
	if op[0].Forced() || s.marks.Level < LevelControls {
		return effect{}
	}
	for i := range op.Parts() {
		part := &op[i]
		if part.Debit() == a || part.Credit() == a && s.sameOwner(a, part.Debit()) {
			e.add(part, part.Debit() == a)
		}
	}
	return e
}

// sameOwner reports whether another account has the owner of a, which is on this shard. An owner's
// accounts are always on one shard, and an account without a name is its own owner.
func (s *State) sameOwner(a, other shard.Account) bool {
	owner := shard.OwnerOf(s.NameOf(a))
	return owner != "" && owner == shard.OwnerOf(s.NameOf(other))
}
