package sim

import (
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// A payment's commit point is the last of its yes votes. The checker sees every vote of every shard
// in one order, so the commit points are a serial order of all payments. An account's true balance
// has exactly the payments that have passed their commit points, whether or not its shard knows.
// This file checks conditions against that balance, which the model of one shard cannot do.

// votedYes returns how many participants of a content have voted yes on it.
func (k *checker) votedYes(c *content) (yes int) {
	for _, id := range c.participants {
		if o := k.truth(id).ref.ids[c.ID]; o != nil && o.state != ledger.Aborted && o.sameOperation(c.op) {
			yes++
		}
	}
	return yes
}

// trueBalance returns the balance of an account with all payments that have passed their commit
// points.
func (k *checker) trueBalance(a shard.Account) *big.Int {
	ref := k.truth(k.w.home(a)).ref
	balance := ref.accounts[keyOf(a, 0)].balance()
	for _, vote := range ref.votes { // order does not matter: a sum
		// A sweep has no content until the end of the entry that fixes its amount.
		if c := k.w.load.contents[vote.digest]; c != nil && k.votedYes(c) == len(c.participants) {
			balance.Add(balance, changeOf(vote.op, a))
		}
	}
	return balance
}

// conditionsAreRight checks a shard's decision on a payment, just before the model records it. At
// the commit point, the conditions must hold. A refusal needs one that fails, or a payment with a
// lower id to give way to.
func (k *checker) conditionsAreRight(t *shardTruth, op ledger.Operation, reason ledger.Reason) {
	c, conditions := k.w.load.contents[op.Digest()], op.Conditions()
	if conditions == nil {
		return
	}
	hold := func() bool {
		return !slices.ContainsFunc(conditions, func(x ledger.Condition) bool { return !admits(x, k.trueBalance(x.Account)) })
	}
	// A faulty client that asks the shards in another order forfeits its own conditions.
	disordered := c.sentDirectly && k.w.home(conditions[0].Account) != t.id
	switch {
	case reason == ledger.ReasonNone && k.votedYes(c) == len(c.participants)-1 && !disordered:
		if len(c.participants) > 1 {
			k.w.count("conditions", "committed between shards", 1)
		} else {
			k.w.count("conditions", "committed within a shard", 1)
		}
		if !hold() {
			k.w.fail(CheckConditions, "%s commits with the vote of %s, but its conditions do not hold", operationText(op), t.id)
		}
	case reason == ledger.ReasonConditionFailed && !hold():
		k.w.count("conditions", "failed", 1)
	case reason == ledger.ReasonConditionFailed:
		k.w.count("conditions", "gave way", 1)
		if !k.hasRival(t, c) {
			k.w.fail(CheckConditions, "%s refuses %s, but its conditions hold and it has no rival", t.id, operationText(op))
		}
	}
}

// hasRival reports whether a shard has a vote to which a content may give way. A payment that was
// reported as committed before the content existed does not count.
func (k *checker) hasRival(t *shardTruth, c *content) bool {
	for _, vote := range t.ref.votes { // order does not matter: a disjunction
		rival := k.w.load.contents[vote.digest]
		if rival == nil || rival.told == txn.DecidedCommitted && rival.toldAt < c.createdAt {
			continue
		}
		if slices.ContainsFunc(c.op.Conditions(), func(x ledger.Condition) bool { return vote.outranks(c.op, x.Account) }) {
			return true
		}
	}
	return false
}
