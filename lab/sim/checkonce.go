package sim

import (
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// postedOnce: an id is posted at most once at a shard, and what it ended as stays.
func (k *checker) postedOnce(t *shardTruth, r *ledger.Row) {
	if r.Kind == ledger.RowGenesis || r.Kind == ledger.RowHold { // its end is the last word
		return
	}
	before, known := t.ended[r.Record.ID()]
	switch {
	case known && before == ledger.Committed && r.State == ledger.Committed:
		k.w.fail(CheckOnce, "%s posts %s a second time, at index %d", t.id, r.Record.ID(), r.Index)
	case known && before != ledger.Prepared && before != r.State:
		k.w.fail(CheckOnce, "%s turns %s from %s to %s at index %d", t.id, r.Record.ID(), before, r.State, r.Index)
	}
	t.ended[r.Record.ID()] = r.State
}

// answersAsModelled: each item answers what the naive model of the table says.
func (k *checker) answersAsModelled(t *shardTruth, index uint64, entry *ledger.Entry, results []ledger.Result) {
	t.ref.timeNs = max(t.ref.timeNs, entry.TimeNs) // also if the entry is empty
	if got := t.state.TimeNs(); got != t.ref.timeNs {
		k.w.fail(CheckTime, "holds of %s expire by the time %d, but its own entries have only reached %d", t.id, got, t.ref.timeNs)
	}
	if k.w.o.Cards {
		t.ref.onShortage = func(short refShortage) { k.cards.shortages.found(t, short) }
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

// conservation: the bank holds what it was opened with. What is committed at one shard and still prepared at
// another counts as posted there.
func (k *checker) conservation() {
	sum := new(big.Int)
	for _, t := range k.shards {
		if t.state.Genesis() == nil {
			return
		}
		sum.Add(sum, t.state.Total())
		for _, id := range t.state.Prepared() {
			k.addHalf(sum, t, id)
		}
	}
	if sum.Cmp(k.expected) != 0 {
		k.w.fail(CheckConservation, "the bank holds %s, and was opened with %s", sum, k.expected)
	}
}

// addHalf counts a leg that is prepared at t as posted, if the transfer is committed elsewhere.
func (k *checker) addHalf(sum *big.Int, t *shardTruth, id ledger.TransferID) {
	o, _ := t.state.Lookup(id)
	c := k.w.load.contents[o.Operation().Digest()]
	if c == nil || c.clerk {
		return
	}
	if !slices.ContainsFunc(c.parts, func(p shard.ID) bool { return k.truth(p).stateOf(c) == ledger.Committed }) {
		return
	}
	for _, n := range c.nets {
		if t.model[n.account] != nil {
			sum.Add(sum, n.signed())
		}
	}
}
