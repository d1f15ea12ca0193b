package client

import (
	"context"
	"time"
)

// Owed returns what the company owes its customers in each currency, in minor units, at the commit
// time at, or now if at is zero. The amount is net: overdrawn accounts reduce it. CustomerBalances
// has both sides.
//
// Owed negates the sum of the company accounts' balances, so it reads neither the customers'
// accounts nor the whole history. The present amount can be off by the transfers that are in
// progress between clusters; a BalanceSheet has it exactly.
//
// Errors: ErrClosed, ErrUnavailable.
func (p private) Owed(ctx context.Context, at time.Time) (map[Currency]string, error) {
	current, err := p.c.Books().current(ctx, 0)
	if err != nil {
		return nil, err
	}
	var accounts []Account
	for _, a := range current.Chart.Accounts {
		accounts = append(accounts, Account(a.Number))
	}
	var infos []AccountInfo
	if at.IsZero() {
		infos, err = p.c.balances().Company(ctx, accounts...)
	} else {
		infos, err = p.c.bankAccountsAt(ctx, accounts, at)
	}
	if err != nil {
		return nil, err
	}
	owed := map[Currency]string{}
	for _, in := range infos {
		owed[Currency(in.Currency)] = minus(owed[Currency(in.Currency)], in.Balance)
	}
	return owed, nil
}
