package ledger

import "raftbank/internal/core/shard"

// Funds is a snapshot of what an account, and the hold that an operation captures, had available
// when the operation was deferred. The leader adds the outcomes of the transfers that were prepared
// at that instant, to find out whether a refusal is justified
// (docs/internals/protocol/refusals.md).
type Funds struct {
	number  shard.Account
	account Account
	need    effect
	capped  effect // as much of need as must fit under limit
	limit   Cap
	all     bool   // the operation transfers everything available
	rest    Amount // what is left of the captured hold, minus what is reserved
	// lowered is set once a forced capture on the account has committed, which may have freed held
	// money.
	lowered bool
}

// FundsFor returns the current funds of an account for an operation.
func (s *State) FundsFor(op Operation, a shard.Account) Funds {
	if op.AwaitsAmount() && a != op[0].Debit() {
		// The operation was deferred because of the payee's cap. The payer's current funds are a
		// lower bound for the amount, because the transfers prepared on the payer can only add to
		// them.
		payer, _ := s.Account(op[0].Debit())
		op = op.WithAmount(ownFunds(&payer))
	}
	f := Funds{number: a, need: op.net(a), all: op.AwaitsAmount() && a == op[0].Debit()}
	f.account, _ = s.Account(a)
	f.capped = s.cappedEffect(op, a)
	f.limit = s.CapOf(a)
	if op.UpTo() {
		f.need.held = Units(1) // such a hold is refused only if no funds are available
	}
	if !f.need.captured.IsZero() {
		f.rest = s.holds.get(s.holds.placedBy(f.need.holdRow)).unreserved()
	}
	return f
}

// Finish adds the outcome of an operation that was prepared when the snapshot was taken.
func (f *Funds) Finish(op Operation, end TransferState) {
	e := op.net(f.number)
	f.account.Finish(e.debit, e.amount, end == Committed)
	if _, linked := op.HoldLink(); linked && end == Committed && op[0].Debit() == f.number && !f.account.Held.IsZero() {
		f.lowered = true
	}
	if e.captured != (Amount{}) && end != Committed && e.holdRow == f.need.holdRow {
		f.rest = f.rest.MustAdd(e.captured) // the reservation is released
	}
	if e.captured != (Amount{}) && end == Committed {
		f.account.Capture(e.captured)
	}
}

// Short reports whether the operation lacks funds, or would exceed the cap. It is always false for
// an operation that ends a hold.
func (f *Funds) Short() bool {
	if f.lowered {
		return false // the operation is decided again, against the lowered hold
	}
	if f.capped.exceeds(f.limit, &f.account.Sums) {
		return true
	}
	if f.all {
		return ownFunds(&f.account).IsZero()
	}
	return f.need.captured.Cmp(f.rest) > 0 || f.need.spends().Cmp(f.account.Spendable()) > 0
}

// FinishOn takes a prepared operation out of the pending sums of a customer's account, and posts it
// if it was committed.
func (o Operation) FinishOn(s *Sums, a shard.Account, end TransferState) {
	e := o.net(a)
	s.Finish(e.debit, e.amount, end == Committed)
	if end == Committed {
		s.Capture(e.captured)
	}
}
