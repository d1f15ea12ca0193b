package sim

import (
	"bytes"
	"math/big"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// This file has the reference model's rule for conditions on balances
// (docs/internals/protocol/conditions.md).

func (a *refAccount) balance() *big.Int { return new(big.Int).Sub(a.in, a.out) }

// changeOf returns by how much an operation changes a customer's balance if it commits.
func changeOf(op ledger.Operation, a shard.Account) *big.Int {
	for _, n := range netsOf(op) {
		if n.account == a {
			return n.signed()
		}
	}
	return new(big.Int)
}

// overlaps reports whether a condition admits any balance from low to high.
func overlaps(c ledger.Condition, low, high *big.Int) bool {
	return (c.Min == nil || c.Min.Cmp(high) <= 0) && (c.Max == nil || low.Cmp(c.Max) <= 0)
}

func admits(c ledger.Condition, balance *big.Int) bool { return overlaps(c, balance, balance) }

// outranks reports whether op may have to give way to a vote, because of a condition on an account.
func (vote *refOutcome) outranks(op ledger.Operation, a shard.Account) bool {
	own, other := op.ID(), vote.op.ID()
	return vote.op.Conditions() != nil && bytes.Compare(other[:], own[:]) < 0 && changeOf(vote.op, a).Sign() != 0
}

// conditionRefusal returns why an operation's conditions refuse it on this shard, or whether it is
// deferred instead.
func (s *refShard) conditionRefusal(op ledger.Operation, cross bool, settled shard.Account) (reason ledger.Reason, wait bool) {
	conditions := op.Conditions()
	for _, c := range conditions {
		if home, _ := s.smap.Shard(c.Account); home != s.id {
			return ledger.ReasonNone, false
		}
		if s.accounts[keyOf(c.Account, 0)] == nil {
			return ledger.ReasonNoAccount, false
		}
	}
	for _, c := range conditions {
		a := s.accounts[keyOf(c.Account, 0)]
		low, high, outranked := a.balance(), a.balance(), false
		for _, vote := range s.votes { // order does not matter: sums and a disjunction
			if change := changeOf(vote.op, c.Account); change.Sign() < 0 {
				low.Add(low, change)
			} else {
				high.Add(high, change)
			}
			outranked = outranked || vote.outranks(op, c.Account)
		}
		if admits(c, low) && admits(c, high) {
			continue
		}
		if !overlaps(c, low, high) || cross && outranked && settled == ledger.SettledFor(ledger.ReasonConditionFailed) {
			return ledger.ReasonConditionFailed, false
		}
		wait = true
	}
	return ledger.ReasonNone, wait
}
