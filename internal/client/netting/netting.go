package netting

import (
	"slices"

	"raftbank/api"
	"raftbank/internal/core/ledger"
)

// Part is one leg of a payment between accounts of type A.
type Part[A comparable] struct {
	From, To A
	Amount   api.Amount
	Currency api.Currency
}

// Total returns what the accounts of a payment pay in net in one currency. Money that an account
// passes on counts once.
func Total[A comparable](parts []Part[A], currency api.Currency) (total api.Amount) {
	for i, p := range parts {
		samePayer := func(q Part[A]) bool { return q.From == p.From && q.Currency == currency }
		if p.Currency == currency && !slices.ContainsFunc(parts[:i], samePayer) {
			total, _ = total.Add(PaidBy(parts, p.From, currency)) // 16 parts cannot overflow
		}
	}
	return total
}

// Summary returns the one amount that stands for a payment: its Total in the currency of the first
// part that counts. Parts between two company accounts count only if there are no others.
func Summary[A comparable](parts []Part[A], isCompany func(A) bool) (api.Amount, api.Currency) {
	counted := slices.DeleteFunc(slices.Clone(parts), func(p Part[A]) bool { return isCompany(p.From) && isCompany(p.To) })
	if len(counted) == 0 {
		counted = parts
	}
	if len(counted) == 0 {
		return api.Amount{}, ""
	}
	return Total(counted, counted[0].Currency), counted[0].Currency
}

// PaidBy returns how much more an account pays than it receives, or zero.
func PaidBy[A comparable](parts []Part[A], account A, currency api.Currency) api.Amount {
	var paid, received api.Amount
	for _, p := range parts {
		if p.Currency == currency && p.From == account {
			paid, _ = paid.Add(p.Amount)
		}
		if p.Currency == currency && p.To == account {
			received, _ = received.Add(p.Amount)
		}
	}
	if paid.Cmp(received) <= 0 {
		return api.Amount{}
	}
	return api.Amount(ledger.Amount(paid).MustSub(ledger.Amount(received)))
}
