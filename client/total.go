package client

import (
	"cmp"
	"slices"

	"raftbank/internal/core/ledger"
)

// Money is an amount in a currency.
type Money struct {
	Currency Currency `json:"currency,omitempty"`
	Amount   Amount   `json:"amount"`
}

// TotalOf returns the total of a payment: for each currency, in alphabetical order, what its accounts
// pay in net. Money that an account passes on therefore counts once, and the order of the parts does
// not matter. The parts must name their currencies, as those of a stored transfer do.
func TotalOf(parts []Part) []Money {
	var total []Money
	for i, p := range parts {
		at, found := slices.BinarySearchFunc(total, p.Currency, func(m Money, c Currency) int { return cmp.Compare(m.Currency, c) })
		if !found {
			total = slices.Insert(total, at, Money{Currency: p.Currency})
		}
		counted := slices.ContainsFunc(parts[:i], func(q Part) bool { return q.From == p.From && q.Currency == p.Currency })
		if !counted {
			total[at].Amount, _ = total[at].Amount.Add(paidInNet(parts, p.From, p.Currency)) // 16 parts cannot overflow
		}
	}
	return total
}

// paidInNet returns how much more an account pays than it receives, or zero.
func paidInNet(parts []Part, a Account, currency Currency) Amount {
	var paid, received Amount
	for _, p := range parts {
		if p.Currency == currency && p.From == a {
			paid, _ = paid.Add(p.Amount)
		}
		if p.Currency == currency && p.To == a {
			received, _ = received.Add(p.Amount)
		}
	}
	if paid.Cmp(received) <= 0 {
		return Amount{}
	}
	return Amount(ledger.Amount(paid).MustSub(ledger.Amount(received)))
}
