package sim

import (
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// This file has the ledger's basic checks, which run as entries are applied. Retries and duplicated
// messages can put one transfer into a log several times, but it must be posted (move money) only
// once. Every result must match the reference model, and the bank's total must not change. See
// docs/internals/protocol/invariants.md.

// postedOnce checks that a shard posts an id at most once, and never changes its outcome.
func (k *checker) postedOnce(t *shardTruth, r *ledger.Row) {
	if r.Kind == ledger.RowGenesis || r.Kind == ledger.RowHold { // a hold is counted at the row that ends it
		return
	}
	before, known := t.ended[r.Record.ID()]
	switch {
	case known && before == ledger.Committed && r.State == ledger.Committed:
		k.w.fail(CheckOnce, "%s posts %s a second time, at index %d", t.id, r.Record.ID(), r.Index)
	case known && before != ledger.Prepared && before != r.State:
		k.w.fail(CheckOnce, "%s changes the outcome of %s from %s to %s at index %d", t.id, r.Record.ID(), before, r.State, r.Index)
	}
	t.ended[r.Record.ID()] = r.State
}

// resultsMatchModel applies an entry to the reference model, and checks that the ledger gave the
// same result for every item.
func (k *checker) resultsMatchModel(t *shardTruth, index uint64, entry *ledger.Entry, results []ledger.Result) {
	t.ref.timeNs = max(t.ref.timeNs, entry.TimeNs) // even if the entry has no commands
	if got := t.state.TimeNs(); got != t.ref.timeNs {
		k.w.fail(CheckTime, "%s uses the time %d to expire holds, but the latest time in its log is %d", t.id, got, t.ref.timeNs)
	}
	if k.w.o.Cards {
		t.ref.onShortage = func(short refShortage) { k.cards.shortages.record(t, short) }
	}
	if k.w.o.Conditions {
		t.ref.onDecision = func(op ledger.Operation, reason ledger.Reason) { k.conditionsAreRight(t, op, reason) }
	}
	n := 0
	for i := range entry.Commands {
		c := &entry.Commands[i]
		for j, want := range t.ref.apply(entry.TimeNs, c) {
			got := verdict{results[n].Code, results[n].State, results[n].Reason}
			if got != want {
				k.w.fail(CheckModel, "entry %d of %s, %s: code %d, %s %s; the model says code %d, %s %s", index, t.id, itemText(c, j),
					got.code, got.state, reasonText(got.reason), want.code, want.state, reasonText(want.reason))
			}
			n++
		}
	}
}

// moneyIsConserved checks that the founding accounts always add up to their opening total. Shards
// commit a transfer at different times: 30 may have left the payer and not yet reached the payee. A
// transfer that one shard has committed therefore counts as posted on all shards.
func (k *checker) moneyIsConserved() {
	sum := new(big.Int)
	for _, t := range k.shards {
		if t.state.Genesis() == nil {
			return
		}
		sum.Add(sum, t.state.Total())
		for _, id := range t.state.Prepared() {
			k.addIfCommittedElsewhere(sum, t, id)
		}
	}
	if sum.Cmp(k.expected) != 0 {
		k.w.fail(CheckConservation, "the balances add up to %s, but the bank was opened with %s", sum, k.expected)
	}
}

// addIfCommittedElsewhere adds t's net amounts of a prepared transfer to sum, if another
// participant has already committed the transfer.
func (k *checker) addIfCommittedElsewhere(sum *big.Int, t *shardTruth, id ledger.TransferID) {
	o, _ := t.state.Lookup(id)
	c := k.w.load.contents[o.Operation().Digest()]
	if c == nil || c.clerk {
		return
	}
	if !slices.ContainsFunc(c.participants, func(p shard.ID) bool { return k.truth(p).stateOf(c) == ledger.Committed }) {
		return
	}
	for _, n := range c.nets {
		if t.model[n.account] != nil {
			sum.Add(sum, n.signed())
		}
	}
}
