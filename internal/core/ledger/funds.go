package ledger

import "raftbank/internal/core/shard"

// Funds are what an account, or the hold from which an operation captures, had for the operation at some instant. A leader counts in what
// it learns later of transfers that were prepared then.
type Funds struct {
	number  shard.Account
	account Account
	need    effect
	capped  effect // as much of need as must fit under limit
	limit   Cap
	all     bool   // the operation takes whatever there is
	rest    Amount // of the hold, less what was reserved
	// lowered says that a forced capture has committed, and may have freed held money.
	lowered bool
}

// FundsFor returns the funds of an account for an operation.
func (s *State) FundsFor(op Operation, a shard.Account) Funds {
	if op.AwaitsAmount() && a != op[0].Debit() {
		// The payee's cap is in the way. What is prepared on the payer can only raise the amount.
		payer, _ := s.Account(op[0].Debit())
		op = op.WithAmount(ownFunds(&payer))
	}
	f := Funds{number: a, need: op.net(a), all: op.AwaitsAmount() && a == op[0].Debit()}
	f.account, _ = s.Account(a)
	f.capped = s.cappedEffect(op, a)
	f.limit = s.CapOf(a)
	if op.UpTo() {
		f.need.held = Units(1) // it is refused only if there is nothing
	}
	if !f.need.captured.IsZero() {
		f.rest = s.holds.get(s.holds.placedBy(f.need.holdRow)).unreserved()
	}
	return f
}

// Finish counts in how a prepared operation ended.
func (f *Funds) Finish(op Operation, end TransferState) {
	e := op.net(f.number)
	f.account.Finish(e.debit, e.amount, end == Committed)
	if _, linked := op.HoldLink(); linked && end == Committed && op[0].Debit() == f.number && !f.account.Held.IsZero() {
		f.lowered = true
	}
	if e.captured != (Amount{}) && end != Committed && e.holdRow == f.need.holdRow {
		f.rest = f.rest.MustAdd(e.captured) // it is free again
	}
	if e.captured != (Amount{}) && end == Committed {
		f.account.Capture(e.captured)
	}
}

// Short reports whether the operation lacks funds, or room below the cap. One that ends a hold
// lacks neither.
func (f *Funds) Short() bool {
	if f.lowered {
		return false // the operation is decided again, with the hold as it is by then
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
