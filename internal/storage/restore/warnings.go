package restore

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// WarningKind says what a Warning is about.
type WarningKind string

// Kinds of warnings.
const (
	ReusedID     WarningKind = "reused_id"     // several transfers are committed under one id
	ExcessRefund WarningKind = "excess_refund" // more was refunded than was paid
)

// Warning is something in a history that deserves a look, but that an honest bank can contain: earlier
// releases allowed it, or a restore led to it.
type Warning struct {
	Kind    WarningKind `json:"kind"`
	ID      string      `json:"id"` // the reused id, or that of the payment
	Message string      `json:"message"`
}

// Warnings are those of one backup.
type Warnings struct {
	List  []Warning // at most maxWarnings, by kind and id
	Count int       // including those that are not listed
}

const (
	maxWarnings = 1000
	// roundRows is how many rows' ids are compared in one round, at 8 bytes for each transfer. A longer
	// history is read in several rounds, each for a share of the ids.
	roundRows = 1 << 26
)

// warnings looks for reused ids and excess refunds. The histories must have been replayed.
func (b *books) warnings(rowsPerRound uint64) (w Warnings, err error) {
	rounds, seed := b.point.Rows()/rowsPerRound+1, maphash.MakeSeed()
	for n := range rounds {
		r := round{seed: seed, n: n, of: rounds, uses: map[uint64]map[ledger.TransferID][]string{}, legs: map[leg]legSums{}}
		if err := b.eachOnce(r.collect); err != nil {
			return w, err
		}
		if r.findSuspects() {
			if err := b.eachOnce(r.examine); err != nil {
				return w, err
			}
		}
		found := r.warnings()
		w.List, w.Count = append(w.List, found...), w.Count+len(found)
		slices.SortFunc(w.List, func(x, y Warning) int {
			return cmp.Or(cmp.Compare(x.Kind, y.Kind), cmp.Compare(x.ID, y.ID), cmp.Compare(x.Message, y.Message))
		})
		w.List = w.List[:min(len(w.List), maxWarnings)]
	}
	return w, nil
}

// eachOnce passes on every committed transfer of the bank, from the first of its clusters.
func (b *books) eachOnce(each func(*commit)) error {
	b.done.Store(0)
	for i := range b.point.Shards {
		if err := b.commits(&b.point.Shards[i], func(c *commit) {
			if c.route.Shards()[0] == c.shard {
				each(c)
			}
		}); err != nil {
			return err
		}
	}
	return nil
}

// round examines the ids whose hashes leave the remainder n.
type round struct {
	seed   maphash.Seed
	n, of  uint64
	hashes []uint64
	// uses says, for each hash that occurs more than once, where its ids are committed.
	uses map[uint64]map[ledger.TransferID][]string
	legs map[leg]legSums // that have refunds
}

// leg is a part of a payment. The accounts tell apart payments that share an id.
type leg struct {
	payment      ledger.TransferID
	part         int
	payer, payee shard.Account
	currency     shard.Currency
}

type legSums struct{ paid, refunded ledger.Amount }

func (r *round) hash(id ledger.TransferID) (hash uint64, mine bool) {
	hash = maphash.Comparable(r.seed, id)
	return hash, hash%r.of == r.n
}

// collect is the first pass: it notes the ids, and adds up the refunds.
func (r *round) collect(c *commit) {
	if hash, mine := r.hash(c.op.ID()); mine {
		r.hashes = append(r.hashes, hash)
	}
	payment, isRefund := c.op.RefundOf()
	if !isRefund {
		return
	}
	if _, mine := r.hash(payment); !mine {
		return
	}
	parts, legs := c.op.Parts(), c.op.RefundedLegs()
	for i := range min(len(parts), len(legs)) { // they differ only in a forged refund
		t := ledger.TransferOf(&parts[i])
		key := leg{payment, legs[i], t.Credit, t.Debit, t.Currency}
		r.legs[key] = legSums{refunded: r.legs[key].refunded.WideAdd(t.Amount)}
	}
}

// findSuspects keeps the hashes that occur more than once, and reports whether a second pass is needed.
func (r *round) findSuspects() bool {
	slices.Sort(r.hashes)
	for i := 1; i < len(r.hashes); i++ {
		if r.hashes[i] == r.hashes[i-1] {
			r.uses[r.hashes[i]] = map[ledger.TransferID][]string{}
		}
	}
	r.hashes = nil
	return len(r.uses) > 0 || len(r.legs) > 0
}

// examine is the second pass: it locates the suspected ids, and adds up the refunded payments.
func (r *round) examine(c *commit) {
	id := c.op.ID()
	hash, mine := r.hash(id)
	if !mine {
		return
	}
	if uses := r.uses[hash]; uses != nil {
		uses[id] = append(uses[id], fmt.Sprintf("%s row %d", c.shard, c.row))
	}
	if _, isRefund := c.op.RefundOf(); isRefund {
		return
	}
	for i := range c.op.Parts() {
		t := ledger.TransferOf(&c.op[i])
		key := leg{id, i, t.Debit, t.Credit, t.Currency}
		if sums, ok := r.legs[key]; ok {
			r.legs[key] = legSums{sums.paid.WideAdd(t.Amount), sums.refunded}
		}
	}
}

// warnings returns what the round has found, in no order.
func (r *round) warnings() (list []Warning) {
	for _, ids := range r.uses { // order does not show: the caller sorts
		for id, at := range ids { // order does not show: likewise
			if len(at) > 1 {
				list = append(list, Warning{ReusedID, id.String(), fmt.Sprintf("id %s is used by %d transfers: %s", id, len(at), strings.Join(at, ", "))})
			}
		}
	}
	for l, sums := range r.legs { // order does not show: likewise
		if sums.refunded.Cmp(sums.paid) > 0 {
			list = append(list, Warning{ExcessRefund, l.payment.String(), fmt.Sprintf(
				"the refunds of payment %s exceed it: part %d paid %s minor units, and %s were refunded", l.payment, l.part+1, sums.paid, sums.refunded)})
		}
	}
	return list
}
