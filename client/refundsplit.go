package client

import (
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
)

// pocket is an account in one currency. Only the bank's own accounts have several.
type pocket struct {
	account  Account
	currency Currency
}

func (p *Part) payer() pocket { return pocket{p.From, p.Currency} }
func (p *Part) payee() pocket { return pocket{p.To, p.Currency} }

// sumWhere adds up the amounts of the parts that match.
func sumWhere(parts []Part, amounts []Amount, match func(i int) bool) *big.Int {
	sum := new(big.Int)
	for i := range parts {
		if match(i) {
			sum.Add(sum, amounts[i].Big())
		}
	}
	return sum
}

// paidBy adds up the amounts of the parts that one account has paid.
func paidBy(parts []Part, amounts []Amount, payer pocket) *big.Int {
	return sumWhere(parts, amounts, func(i int) bool { return parts[i].payer() == payer })
}

// splitRefund divides a refund over the parts of a payment, in proportion to what is left of each.
// The payer gets back exactly amount, which must be positive and at most what is left of its parts.
//
// Every other account that paid gets back the fraction that it has to return itself, rounded half
// up. An account that passed on all that it received therefore needs no funds of its own. No share
// exceeds what is left of its part, and a refund of the payer's whole rest empties every part.
func splitRefund(parts []Part, left []Amount, payer pocket, amount Amount) []Amount {
	shares, split := make([]Amount, len(parts)), make([]bool, len(parts))
	divide := func(from pocket, total *big.Int) {
		var group []int
		for i := range parts {
			if parts[i].payer() == from {
				group, split[i] = append(group, i), true
			}
		}
		apportion(total, group, left, shares)
	}
	divide(payer, amount.Big())
	for slices.Contains(split, false) {
		from := nextPayer(parts, split)
		received := func(i int) bool { return split[i] && parts[i].payee() == from }
		returned, of := sumWhere(parts, shares, received), sumWhere(parts, left, received)
		if of.Sign() == 0 {
			returned, of = amount.Big(), paidBy(parts, left, payer)
		}
		total := paidBy(parts, left, from)
		total.Mul(total, returned).Add(total, new(big.Int).Rsh(of, 1)).Quo(total, of)
		divide(from, total)
	}
	return shares
}

// nextPayer returns the first account whose parts are not split yet, preferring one whose incoming
// parts all are. There is none such if money moved in a circle.
func nextPayer(parts []Part, split []bool) pocket {
	for i := range parts {
		waits := false
		for j := range parts {
			waits = waits || !split[j] && parts[j].payee() == parts[i].payer()
		}
		if !split[i] && !waits {
			return parts[i].payer()
		}
	}
	return parts[slices.Index(split, false)].payer()
}

// apportion divides total over the parts in group in proportion to their weights, by the largest
// remainder method. The earlier part wins a tie.
func apportion(total *big.Int, group []int, weights, shares []Amount) {
	if total.Sign() == 0 {
		return
	}
	sum, spare := new(big.Int), new(big.Int).Set(total)
	for _, i := range group {
		sum.Add(sum, weights[i].Big())
	}
	remainders := make([]big.Int, len(weights))
	for _, i := range group {
		share := new(big.Int).Mul(total, weights[i].Big())
		share.QuoRem(share, sum, &remainders[i])
		shares[i] = amountOf(share)
		spare.Sub(spare, share)
	}
	slices.SortStableFunc(group, func(i, j int) int { return remainders[j].Cmp(&remainders[i]) })
	for _, i := range group[:spare.Int64()] {
		shares[i] = Amount(ledger.Amount(shares[i]).MustAdd(ledger.Units(1)))
	}
}

// amountOf converts a number from 0 to 2^127-1.
func amountOf(n *big.Int) Amount {
	hi := new(big.Int).Rsh(n, 64)
	return Amount{Lo: new(big.Int).Sub(n, new(big.Int).Lsh(hi, 64)).Uint64(), Hi: hi.Uint64()}
}
