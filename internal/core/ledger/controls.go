package ledger

import (
	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// decide checks freezes and caps against an account's net amount, which hides who pays whom. The
// rules in this file look at the single parts instead (models/controls.pml). They are not part of
// decide, because Replay also passes old rows through decide, and lower format levels accepted
// parts that these rules refuse.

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
		if s.marks.Level >= LevelSafeguards && s.paysOut(op, p.account) {
			return refusal{reason: ReasonNoDebits, account: p.account}
		}
	}
	if _, refund := op.RefundOf(); refund {
		return s.decideRefundCaps(op, postings)
	}
	if s.marks.Level >= LevelBlocks {
		return s.decideCredits(op, postings)
	}
	return refusal{}
}

// decideCredits refuses an operation if any part pays an account whose credits are blocked. It does
// not apply to a refund, in which such an account may get back the fee of a sale that it refunds.
func (s *State) decideCredits(op Operation, postings []posting) refusal {
	for i := range postings {
		p := &postings[i]
		if p.slot == accounts.NoSlot || s.accounts.At(p.slot).State&AccountNoCredits == 0 {
			continue
		}
		if op.pays(p.account) {
			return refusal{reason: ReasonNoCredits, account: p.account}
		}
	}
	return refusal{}
}

// pays reports whether any part moves money to an account. Placing a hold does not.
func (o Operation) pays(a shard.Account) bool {
	for i := range o.Parts() {
		kind := o[i].kind()
		if o[i].Credit() == a && (kind.transfers() || kind == KindCapture) {
			return true
		}
	}
	return false
}

// divertsHold reports whether a posting captures a hold for a payee other than the one that the
// hold names. A frozen account may pay only the named payee, which it agreed to before it was
// frozen.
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

// passesThrough reports whether an account pays anything other than a capture or fees in an
// operation. A fee is a part that pays a company account, and is covered by what other owners pay
// the account in the same operation.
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

// paysOut reports whether an account pays a payout account more than it receives from that one in
// the same operation. Captures are left to divertsHold.
func (s *State) paysOut(op Operation, a shard.Account) bool {
	chart := s.Chart()
	for i := range op.Parts() {
		payee := op[i].Credit()
		if op[i].Debit() != a || !op.isPayoutTo(chart.Account(payee)) {
			continue
		}
		if op.transferred(a, payee).Cmp(op.transferred(payee, a)) > 0 {
			return true
		}
	}
	return false
}

// isPayoutTo reports whether the operation's parts to a company account are payouts rather than
// fees. It is false for nil. The setting Payout changes the outcome of no refund.
func (o Operation) isPayoutTo(a *CompanyAccount) bool {
	if a == nil {
		return false
	}
	if _, refund := o.RefundOf(); refund {
		return a.AlwaysTakesPayouts()
	}
	return a.TakesPayouts()
}

// transferred returns the sum of the parts from one account to another, without a capture.
func (o Operation) transferred(from, to shard.Account) (sum Amount) {
	for i := range o.Parts() {
		if part := &o[i]; part.Debit() == from && part.Credit() == to && part.kind().transfers() {
			sum = sum.WideAdd(part.amount())
		}
	}
	return sum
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

// cappedEffect returns the part of an operation's effect on an account that must fit under the
// account's cap. For a refund, it excludes the money that other owners pay back to the account.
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
