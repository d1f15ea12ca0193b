package client

import (
	"cmp"
	"slices"

	"raftbank/internal/client/netting"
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
	netted := appendNetted(make([]netting.Part[Account], 0, 4), parts)
	for _, p := range parts {
		at, found := slices.BinarySearchFunc(total, p.Currency, func(m Money, c Currency) int { return cmp.Compare(m.Currency, c) })
		if !found {
			total = slices.Insert(total, at, Money{Currency: p.Currency, Amount: netting.Total(netted, p.Currency)})
		}
	}
	return total
}

func appendNetted(netted []netting.Part[Account], parts []Part) []netting.Part[Account] {
	for _, p := range parts {
		netted = append(netted, netting.Part[Account](p))
	}
	return netted
}
