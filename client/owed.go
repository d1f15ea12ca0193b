package client

import (
	"context"
	"slices"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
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
func (b Books) Owed(ctx context.Context, at time.Time) (map[Currency]string, error) {
	current, err := b.current(ctx, 0)
	if err != nil {
		return nil, err
	}
	var accounts []Account
	for _, a := range current.Chart.Accounts {
		accounts = append(accounts, Account(a.Number))
	}
	infos, err := withCurrentTable(b.c, func(c *Client) ([]AccountInfo, error) {
		if at.IsZero() {
			return c.Books().companyBalances(ctx, accounts)
		}
		return c.bankAccountsAt(ctx, accounts, at)
	})
	if err != nil {
		return nil, err
	}
	owed := map[Currency]string{}
	for _, in := range infos {
		owed[Currency(in.Currency)] = minus(owed[Currency(in.Currency)], in.Balance)
	}
	return owed, nil
}

// companyBalances is Client.BankAccount for several accounts.
func (b Books) companyBalances(ctx context.Context, accounts []Account) ([]AccountInfo, error) {
	numbers := make([]shard.Account, len(accounts))
	for i, a := range accounts {
		numbers[i] = shard.Account(a)
	}
	return b.c.sumShares(ctx, func(ctx context.Context, cluster shard.Cluster) (shares []AccountInfo, _ error) {
		for some := range slices.Chunk(numbers, wire.MaxQueryItems) {
			page, err := conn.Query(ctx, b.c.view, cluster.Shard, 0, query.Accounts.With(query.AccountsArgs{Accounts: some}))
			if err != nil {
				return nil, err
			}
			shares = append(shares, page.Accounts...)
		}
		return shares, nil
	})
}
