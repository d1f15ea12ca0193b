package ledger

import (
	"maps"
	"math/big"
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// Count is the sum of all accounts of a shard as of one entry. It is read from the accounts
// themselves, because a running total would not show a corrupted balance. A complete Count never
// changes, so any goroutine may read it.
type Count struct {
	At       HashPoint // the entry
	Rows     uint64    // length of the history
	Prepared int       // transfers that were prepared
	Negative int       // see State.Negative

	currencies map[shard.Currency]*currencyCount
	last       *currencyCount // the sum that add used last, which usually saves a map lookup
}

// currencyCount is the sum of the accounts in one currency.
type currencyCount struct {
	currency        shard.Currency
	customers, bank sums
	accounts        uint64 // of customers
	overdrawn       Sum    // the negative balances of customers
}

// Walk does the work of a count in steps.
type Walk = accounts.Walk

// BeginCount begins a count as of the last applied entry. It is complete once the caller has stepped
// the walk to its end. Entries may be applied between the steps, but no other count may begin.
func (s *State) BeginCount() (*Count, *Walk) {
	c := s.newCount()
	return c, s.accounts.BeginWalk(c.add)
}

// Count adds up all accounts at once. A server must use BeginCount instead.
func (s *State) Count() *Count {
	c := s.newCount()
	for _, a := range s.accounts.All {
		c.add(&a.Account)
	}
	return c
}

func (s *State) newCount() *Count {
	return &Count{
		At:         HashPoint{Index: s.index, State: s.Hash(), Chain: s.chain.sum},
		Rows:       s.history.Len(),
		Prepared:   s.PreparedCount(),
		currencies: map[shard.Currency]*currencyCount{},
	}
}

func (c *Count) add(a *Account) {
	if c.last == nil || c.last.currency != a.Currency {
		c.last = c.currencies[a.Currency]
	}
	if c.last == nil {
		c.last = &currencyCount{currency: a.Currency}
		c.currencies[a.Currency] = c.last
	}
	sum := &c.last.bank
	if !a.Bank {
		sum = &c.last.customers
		c.last.accounts++
		if debt, ok := a.DebitsPosted.Sub(a.CreditsPosted); ok {
			c.last.overdrawn.Add(debt)
		}
	}
	sum.in.add(a.CreditsPosted)
	sum.out.add(a.DebitsPosted)
	if a.BelowFloor() != a.Lowered {
		c.Negative++
	}
}

// Totals returns the sums of the balances, sorted by currency.
func (c *Count) Totals() (all []Total) {
	for _, currency := range slices.Sorted(maps.Keys(c.currencies)) {
		t := c.currencies[currency]
		all = append(all, Total{Currency: currency, Customers: t.customers.big(), Bank: t.bank.big()})
	}
	return all
}

// Overdrawn returns what the customers with a negative balance owe in a currency of Totals.
func (c *Count) Overdrawn(currency shard.Currency) *big.Int {
	return c.currencies[currency].overdrawn.Big()
}

// Tally returns the count as a new tally.
func (c *Count) Tally() *Tally {
	t := NewTally()
	for currency, n := range c.currencies { // order does not matter: maps are filled
		t.sums[currency] = &[3]sums{n.customers, n.bank}
		t.accounts[currency] = int64(n.accounts)
	}
	return t
}
