package pastaudit

import (
	"cmp"
	"fmt"
	"maps"
	"math/big"
	"slices"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/support/invariant"
)

// Result is the bank at a past time.
type Result struct {
	Totals    []*Total // by currency
	Shards    []ShardTotals
	InTransit []InTransit // by id
}

// Total is the sum of the balances in one currency, in minor units.
type Total struct {
	Currency string
	Accounts int64 // of customers
	// InTransit is money that had left one account and not yet arrived in the other. It is negative
	// if the money had arrived before it left.
	Customers, Bank, InTransit big.Int
}

// Difference returns the sum of customers, bank and money in transit, which must be zero.
func (t *Total) Difference() *big.Int {
	sum := new(big.Int).Add(&t.Customers, &t.Bank)
	return sum.Add(sum, &t.InTransit)
}

// ShardTotals are the totals of one shard. They have nothing in transit.
type ShardTotals struct {
	Shard  shard.ID
	Totals []*Total
}

// InTransit is a transfer without a commit time that only some participants had posted.
type InTransit struct {
	ID                ledger.TransferID
	Parts             []api.Part
	Posted, NotPosted []shard.ID
	amounts           sums
}

// measure sets the amounts in transit. A part is in transit if only its debit or only its credit
// was posted.
func (t *InTransit) measure(m shard.Map) {
	op := make(ledger.Operation, len(t.Parts))
	for i, p := range t.Parts {
		// Where a side is posted depends only on the accounts.
		op[i] = ledger.Transfer{Debit: shard.Account(p.From), Credit: shard.Account(p.To), Amount: ledger.Units(1)}.Record()
	}
	route, _ := ledger.Route(m, ledger.Link(op...))
	t.amounts = sums{}
	for i, p := range t.Parts {
		amount, sum := p.Amount.Big(), &t.amounts.of(string(p.Currency)).InTransit
		if slices.Contains(t.Posted, route.Side(i, true)) {
			sum.Add(sum, amount)
		}
		if slices.Contains(t.Posted, route.Side(i, false)) {
			sum.Sub(sum, amount)
		}
	}
}

// Result returns the result of an audit whose Round is empty.
func (a *Audit) Result() Result {
	r, all := Result{InTransit: a.inTransit}, sums{}
	then := map[shard.ID]sums{}
	for _, s := range a.shards {
		id := a.shardThen(s.id)
		if then[id] == nil {
			then[id] = sums{}
		}
		then[id].merge(s.sums)
		all.merge(s.sums)
	}
	for _, id := range slices.Sorted(maps.Keys(then)) {
		r.Shards = append(r.Shards, ShardTotals{id, then[id].sorted()})
	}
	for i := range a.inTransit {
		invariant.Sometimes("pastaudit: a transfer from before the upgrade was in transit")
		all.merge(a.inTransit[i].amounts)
	}
	r.Totals = all.sorted()
	return r
}

// shardThen returns the shard that, at the audit's time, had the accounts that the given shard has
// now. A split is dated after every time that was already final, so later splits do not change the
// result.
func (a *Audit) shardThen(id shard.ID) shard.ID {
	for _, s := range slices.Backward(a.shards) { // a parent has a lower id than its child
		if split, _, ok := a.smap.Origin(id); ok && s.id == id && a.atNs < s.splitNs {
			id = split.Parent
		}
	}
	return id
}

// shardsThen is shardThen for a list, which it sorts.
func (a *Audit) shardsThen(ids []shard.ID) []shard.ID {
	for i, id := range ids {
		ids[i] = a.shardThen(id)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// sums are totals by currency.
type sums map[string]*Total

func (s sums) of(currency string) *Total {
	if s[currency] == nil {
		s[currency] = &Total{Currency: currency}
	}
	return s[currency]
}

func (s sums) add(t *serverapi.PastTotal) error {
	customers, badCustomers := parseAmount(t.Customers)
	bank, badBank := parseAmount(t.Bank)
	if err := cmp.Or(badCustomers, badBank); err != nil {
		return err
	}
	sum := s.of(t.Currency)
	sum.Accounts += t.Accounts
	sum.Customers.Add(&sum.Customers, customers)
	sum.Bank.Add(&sum.Bank, bank)
	return nil
}

func (s sums) merge(other sums) {
	for _, t := range other.sorted() {
		sum := s.of(t.Currency)
		sum.Accounts += t.Accounts
		sum.Customers.Add(&sum.Customers, &t.Customers)
		sum.Bank.Add(&sum.Bank, &t.Bank)
		sum.InTransit.Add(&sum.InTransit, &t.InTransit)
	}
}

// sorted returns the totals by currency. It leaves out currencies without accounts or money, so that
// one that is first used later does not change the result.
func (s sums) sorted() (all []*Total) {
	for _, currency := range slices.Sorted(maps.Keys(s)) {
		if t := s[currency]; t.Accounts != 0 || t.Customers.Sign() != 0 || t.Bank.Sign() != 0 || t.InTransit.Sign() != 0 {
			all = append(all, t)
		}
	}
	return all
}

func parseAmount(text string) (*big.Int, error) {
	n, ok := new(big.Int).SetString(text, 10)
	if !ok {
		return nil, fmt.Errorf("invalid amount %.50q", text)
	}
	return n, nil
}
