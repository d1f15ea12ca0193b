package ledger

import (
	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// effect is what all records of an operation together do to one account. Refusals, votes, commits,
// strong reads and statements all work on effects, never on single records.
type effect struct {
	debit    bool   // whether amount is debited or credited
	amount   Amount // net
	held     Amount // set aside in a new hold, or by an increase
	expiry   int64  // of that hold, in Unix seconds
	captured Amount // debited from an existing hold
	holdRow  uint64 // position of the row that placed that hold
}

// add adds what a record does to the account. debit says that the record debits it.
func (e *effect) add(r *Record, debit bool) {
	switch kind := r.kind(); {
	case kind.transfers() || kind == KindCapture && !debit:
		e.move(debit, r.amount())
	case kind == KindCapture:
		e.captured, e.holdRow = r.amount(), r.data()-1
	case kind == KindHold:
		e.held, e.expiry = r.amount(), int64(r.data())
	case kind == KindIncrease:
		e.held = r.amount()
	}
}

// move adds a debit or a credit to the net.
func (e *effect) move(debit bool, amount Amount) {
	if e.debit == debit || e.amount.IsZero() {
		e.debit, e.amount = debit, e.amount.WideAdd(amount)
	} else if less, ok := e.amount.Sub(amount); ok {
		e.amount = less
	} else {
		e.debit = debit
		e.amount, _ = amount.Sub(e.amount)
	}
}

// spends returns how much the effect takes from the account's spendable funds.
func (e *effect) spends() Amount {
	if e.debit {
		return e.held.WideAdd(e.amount)
	}
	return e.held
}

// receives reports whether the net is a credit.
func (e *effect) receives() bool { return !e.debit && !e.amount.IsZero() }

// withoutHold returns the effect with the captured amount paid from the balance instead.
func (e effect) withoutHold() effect {
	e.move(true, e.captured)
	e.captured = Amount{}
	return e
}

// net returns the effect of an operation on a customer's account.
func (o Operation) net(a shard.Account) (e effect) {
	for i := range o.Parts() {
		if o[i].Debit() == a {
			e.add(&o[i], true)
		}
		if o[i].Credit() == a {
			e.add(&o[i], false)
		}
	}
	return e
}

// posting is the effect of an operation on one account of this shard.
type posting struct {
	effect
	account  shard.Account
	currency shard.Currency
	// slot is accounts.NoSlot if the account is missing, and also for a share of a company account
	// that no operation has used yet.
	slot    int
	missing bool // the bank has no such account
	capped  bool // the account has a cap that applies to the operation
	// overdraw skips the check of funds. forced skips freezes and the maximum balance, and implies
	// overdraw except in a transfer of everything available. Only a vote needs them.
	overdraw, forced bool
	// part and side say where the operation first names the account. The row of that part is linked
	// to the account's previous row. Side 0 is the debit, 1 the credit.
	part, side uint8
	// requested is what a hold with FlagUpTo has asked for.
	requested Amount
}

// postings returns what an operation does on this shard, in the order in which it first names the
// accounts. An account that is named with two currencies has two postings, and decide refuses one.
// The result is valid until the next call.
func (s *State) postings(op Operation, route *Routing) []posting {
	list := s.scratch.postings[:0]
	for part := range op.Parts() {
		r := &op[part]
		for side, a := range r.Accounts() {
			if side == 1 && kinds[r.kind()].alone {
				break
			}
			home := route.Side(part, side == 0)
			unknown := home == 0 || a.OfBank() && !s.hasBankAccount(a)
			if home != s.shard && !unknown {
				continue
			}
			i := 0
			for i < len(list) && (list[i].account != a || list[i].currency != r.currency() || unknown) {
				i++
			}
			if i == len(list) {
				list = append(list, posting{})
				p := &list[i]
				p.account = a
				p.currency = r.currency()
				p.part = uint8(part)
				p.side = uint8(side)
				p.slot = s.accounts.Find(a, p.currency)
				p.capped = p.slot != accounts.NoSlot && s.accounts.At(p.slot).Capped && !op.ignoresCaps()
				p.forced = r.Forced()
				p.overdraw = r.Terms().Overdraw || p.forced && !r.all()
				p.missing = unknown || p.slot == accounts.NoSlot && !a.OfBank()
			}
			list[i].add(r, side == 0)
		}
	}
	s.scratch.postings = list
	return list
}
