package ledger

import "raftbank/internal/core/shard"

// Funds are what an account, or the hold from which an operation captures, had for the operation at some instant. A leader counts in what
// it learns later of transfers that were prepared then.
type Funds struct {
	number  shard.Account
	account Account
	need    effect
	rest    Amount // of the hold, less what was reserved
}

// FundsFor returns the funds of an account for an operation.
func (s *State) FundsFor(op Operation, a shard.Account) Funds {
	f := Funds{number: a, need: op.net(a)}
	f.account, _ = s.Account(a)
	if f.need.captured != (Amount{}) {
		if at := s.holds.placedBy(f.need.hold - 1); at != 0 {
			h := s.holds.get(at)
			f.rest = mustSub(h.Rest, h.Reserved)
		}
	}
	return f
}

// Finish counts in how a prepared operation ended.
func (f *Funds) Finish(op Operation, end TransferState) {
	e := op.net(f.number)
	f.account.finish(e.debit, e.amount, end == Committed)
	if e.captured != (Amount{}) && end != Committed && e.hold == f.need.hold {
		f.rest = mustAdd(f.rest, e.captured) // it is free again
	}
	if e.captured != (Amount{}) && end == Committed {
		f.account.capture(e.captured)
	}
}

// Short reports whether the operation lacks funds. One that ends a hold lacks none.
func (f *Funds) Short() bool {
	need := f.need.held
	if f.need.debit {
		need = wideAdd(need, f.need.amount)
	}
	return f.need.captured.Cmp(f.rest) > 0 || need.Cmp(f.account.Spendable()) > 0
}

// Finish takes a prepared operation out of what is pending on an account, and posts it if it was committed.
func (s *Sums) Finish(a shard.Account, op Operation, end TransferState) {
	e := op.net(a)
	s.finish(e.debit, e.amount, end == Committed)
	if end == Committed {
		s.capture(e.captured)
	}
}
