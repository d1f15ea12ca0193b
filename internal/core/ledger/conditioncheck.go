package ledger

import (
	"bytes"
	"math/big"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// This file decides whether a payment's conditions hold (docs/internals/protocol/conditions.md).
// Only the vote on an unknown id does that: a FINISH, a replay and a restore never do.

// decideConditions returns the refusal for the first condition that fails, if there is one. With
// wait, there is none yet, and the refusal names an account whose condition depends on how its
// prepared operations end. vote says that other shards take part. settled is Command.Settled.
func (s *State) decideConditions(op Operation, vote bool, settled shard.Account) (no refusal, wait bool) {
	conditions := op.Conditions()
	for _, c := range conditions {
		if s.accounts.Find(c.Account, 0) == accounts.NoSlot {
			return refusal{reason: ReasonNoAccount, account: c.Account}, false
		}
	}
	// A vote has reserved money on other shards, where another payment may be waiting for it. It
	// gives way only after a settlement, because a prepared operation may have ended long ago.
	mayGiveWay := vote && settled == SettledFor(ReasonConditionFailed)
	for _, c := range conditions {
		failed := refusal{reason: ReasonConditionFailed, account: c.Account}
		o := s.outlookOf(c.Account, op.ID())
		switch {
		case c.admits(o.lowest) && c.admits(o.highest):
		case c.below(o.highest) || c.above(o.lowest):
			return failed, false
		case mayGiveWay && o.outranked:
			invariant.Sometimes("ledger: a conditional payment gave way to a lower id")
			return failed, false
		case !wait:
			no, wait = failed, true
		}
	}
	return no, wait
}

func (c Condition) below(balance *big.Int) bool  { return c.Min != nil && balance.Cmp(c.Min) < 0 }
func (c Condition) above(balance *big.Int) bool  { return c.Max != nil && balance.Cmp(c.Max) > 0 }
func (c Condition) admits(balance *big.Int) bool { return !c.below(balance) && !c.above(balance) }

// outlook is what the operations that are prepared on an account can make of its balance.
type outlook struct {
	lowest, highest *big.Int
	// outranked says that one of them changes the balance, has conditions, and has a lower id than
	// the payment that asks.
	outranked bool
}

// outlookOf returns the outlook of an existing customer account for the payment with an id.
func (s *State) outlookOf(account shard.Account, id TransferID) (o outlook) {
	a, set := s.accounts.At(s.accounts.Find(account, 0)), &s.prepared
	var debits, credits Amount
	for at := a.Prepared.Head; at != 0; at = set.postings[at].next {
		other := set.appendParts(s.scratch.parts[:0], &set.nodes[set.postings[at].node])
		e := other.net(account).withoutHold()
		if e.debit {
			debits = debits.WideAdd(e.amount)
		} else {
			credits = credits.WideAdd(e.amount)
		}
		if !e.amount.IsZero() && len(other.conditionRecords()) > 0 && bytes.Compare(other[0][:len(id)], id[:]) < 0 {
			o.outranked = true
		}
	}
	balance := a.Balance()
	o.lowest = new(big.Int).Sub(balance, debits.Big())
	o.highest = new(big.Int).Add(balance, credits.Big())
	return o
}
