package sim

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// This file computes the subtotals that an audit must report, in every currency. The product goes
// back from the current balances, by the epochs in its rows. The model adds up the payments from
// the beginning, by the epochs of the reference model's votes.

// subtotal has the sums of one shard's balances.
type subtotal map[subtotalKey]*big.Int

// subtotalKey selects the customer accounts or the company accounts of one currency.
type subtotalKey struct {
	currency string
	company  bool
}

func (s subtotal) add(key subtotalKey, amount *big.Int) {
	s[key] = cmp.Or(s[key], new(big.Int))
	s[key].Add(s[key], amount)
}

// String formats the sums for comparison. It omits zeros, because an audit also lists the
// currencies that were first used after its cut.
func (s subtotal) String() string {
	var lines []string
	for key, sum := range s { // order does not matter: it is sorted below
		if sum.Sign() != 0 {
			lines = append(lines, fmt.Sprintf("%+v %s", key, sum))
		}
	}
	slices.Sort(lines)
	return "[" + strings.Join(lines, ", ") + "]"
}

// currentSubtotal adds up the accounts of a state.
func currentSubtotal(state *ledger.State) subtotal {
	s := subtotal{}
	for _, t := range state.Totals() {
		s.add(subtotalKey{currency: t.Currency.String()}, t.Customers)
		s.add(subtotalKey{currency: t.Currency.String(), company: true}, t.Bank)
	}
	return s
}

// reportedSubtotal converts a shard's reply to an audit. It panics if a sum is not a number.
func reportedSubtotal(part *serverapi.ShardAudit) subtotal {
	s := subtotal{}
	for _, t := range part.Totals {
		customers, _ := new(big.Int).SetString(t.Customers, 10)
		company, _ := new(big.Int).SetString(t.Bank, 10)
		s.add(subtotalKey{currency: t.Currency}, customers)
		s.add(subtotalKey{currency: t.Currency, company: true}, company)
	}
	return s
}

// postedSide is one debit or credit of a committed payment, with the payment's commit epoch.
type postedSide struct {
	refSide
	epoch uint32
}

// postedSides returns the debits and credits that the shards have posted.
func (k *checker) postedSides() (sides []postedSide) {
	for _, t := range k.shards {
		for r, version := range k.ownRows(t) {
			if !postsPayment(&r) {
				continue
			}
			epoch := k.highestVoteEpoch(t, r.Record.ID())
			for _, s := range (&refShard{smap: k.w.table.At(version)}).sides(t.state.OperationOf(&r)) {
				if s.home == t.id {
					sides = append(sides, postedSide{s, epoch})
				}
			}
		}
	}
	return sides
}

// highestVoteEpoch returns the commit epoch of the payment that t has posted under an id. Unlike
// commitEpoch, it also works for payments whose amount the shard has chosen.
func (k *checker) highestVoteEpoch(t *shardTruth, id ledger.TransferID) (epoch uint32) {
	digest := t.ref.ids[id].digest
	for _, other := range k.shards {
		if o := other.ref.ids[id]; o != nil && o.digest == digest && o.state != ledger.Aborted {
			epoch = max(epoch, o.epoch)
		}
	}
	return epoch
}

// modelledSubtotals returns the subtotal that each shard must report in an audit. A customer's
// balance moves with the account in a split, whereas a share of a company account stays.
func (k *checker) modelledSubtotals(a *auditFact, sides []postedSide) map[shard.ID]subtotal {
	subtotals := map[shard.ID]subtotal{}
	for _, t := range k.shards {
		subtotals[t.id] = subtotal{}
	}
	// @world has paid the opening balances, on the shards that founded the bank.
	currency := k.w.founding.Currency.String()
	for _, c := range k.w.founding.Clusters {
		subtotals[c.Shard].add(subtotalKey{currency: currency, company: true}, new(big.Int).Neg(k.openingTotal(c.Range)))
	}
	for _, c := range k.w.topology.At(a.version).Clusters {
		subtotals[c.Shard].add(subtotalKey{currency: currency}, k.openingTotal(c.Range))
	}
	table := k.w.table.At(a.version)
	for _, s := range sides {
		if s.epoch >= a.number {
			continue
		}
		home := s.home
		if !s.account.OfBank() {
			home, _ = table.Shard(s.account)
		}
		amount := s.Amount.Big()
		if s.debit {
			amount.Neg(amount)
		}
		subtotals[home].add(subtotalKey{s.Currency.String(), s.account.OfBank()}, amount)
	}
	return subtotals
}

// openingTotal returns the sum of the opening balances of a range of founding accounts.
func (k *checker) openingTotal(r shard.Range) *big.Int {
	n := ledger.Units(r.Len()).Big()
	return n.Mul(n, new(big.Int).SetUint64(k.w.plan.opening))
}
