package client

import (
	"cmp"
	"context"
	"math/big"
	"slices"
	"strings"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// AccountSort is the order of a ranking of accounts. Equal balances are sorted by name.
type AccountSort string

// The orders of a ranking.
const (
	LowestBalanceFirst  AccountSort = "balance" // begins with the most overdrawn account
	HighestBalanceFirst AccountSort = "-balance"
)

// ranking is a call of Accounts with a Sort. It runs under one version of the placement table, so
// it sees each account on exactly one cluster. A split starts it over.
type ranking struct {
	c    *Client
	q    AccountQuery
	list query.AccountList // the filters and the limit of every request
}

// rankedAccount is an account with its parsed balance.
type rankedAccount struct {
	AccountInfo
	balance *big.Int
}

// rankAccounts returns the whole ranking or an error, never the accounts of only some clusters.
func rankAccounts(ctx context.Context, c *Client, q AccountQuery) ([]AccountInfo, error) {
	if err := q.checkSort(); err != nil {
		return nil, err
	}
	request, err := q.request()
	if err != nil {
		return nil, err
	}
	r := &ranking{c: c, q: q, list: request.AccountList}
	r.list.Limit = uint32(q.Limit)
	r.list.Options.Metadata = false
	shares, errs := conn.Gather(ctx, c.clustersWith(&q), r.onCluster)
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	return r.withMetadata(ctx, r.best(slices.Concat(shares...)))
}

// checkSort refuses what a ranking would otherwise ignore.
func (q *AccountQuery) checkSort() error {
	switch {
	case q.Sort != LowestBalanceFirst && q.Sort != HighestBalanceFirst:
		return badQuery("invalid sort %.40q: must be balance for the lowest first, or -balance for the highest first", q.Sort)
	case q.Currency == "":
		return badQuery("sorting by balance needs a currency, because balances in different currencies cannot be compared")
	case q.After != "":
		return badQuery("accounts sorted by balance have no further pages: remove after, and set a limit of up to %d", maxAccountsPage)
	case q.Limit < 0 || q.Limit > maxAccountsPage:
		return badQuery("invalid limit %d: at most %d accounts can be sorted by balance; to get all, list them by name", q.Limit, maxAccountsPage)
	case !q.At.IsZero():
		return badQuery("accounts at a past time cannot be sorted by balance; list them by name")
	case q.search() != nil:
		return badQuery("accounts that are selected by their metadata cannot be sorted by balance; list them by name")
	}
	return nil
}

// onCluster ranks the accounts of one cluster, with one request for each slice of its names.
func (r *ranking) onCluster(ctx context.Context, s shard.ID) (best []rankedAccount, err error) {
	names, ok := r.q.names()
	if !ok {
		return nil, nil
	}
	if names.bareOwner {
		page, err := r.c.askAccounts(ctx, s, query.AccountsArgs{Names: []string{r.q.Owner}})
		if err != nil {
			return nil, err
		}
		best = r.merge(best, r.q.keep(page.Accounts))
	}
	order := serverapi.RankingQuery{Prefix: names.prefix, Descending: r.q.Sort == HighestBalanceFirst}
	args := query.RankingArgs{Query: query.Encode(order), AccountList: r.list}
	for {
		slice, err := conn.Query(ctx, r.c.view, s, 0, query.Ranking.With(args))
		if err != nil {
			return nil, err
		}
		best = r.merge(best, slice.Accounts)
		if slice.Next == "" {
			return best, nil
		}
		args.Cursor = slice.Next
	}
}

// merge returns the best of some ranked accounts and of further ones.
func (r *ranking) merge(ranked []rankedAccount, further []AccountInfo) []rankedAccount {
	for _, a := range further {
		ranked = append(ranked, rankedAccount{a, bigOf(a.Balance)})
	}
	return r.best(ranked)
}

// best sorts accounts, and returns as many as the limit allows.
func (r *ranking) best(accounts []rankedAccount) []rankedAccount {
	slices.SortFunc(accounts, func(a, b rankedAccount) int {
		order := a.balance.Cmp(b.balance)
		if r.q.Sort == HighestBalanceFirst {
			order = -order
		}
		return cmp.Or(order, strings.Compare(a.Name, b.Name))
	})
	return accounts[:min(len(accounts), r.q.Limit)]
}

// withMetadata adds the metadata to the accounts of the result. Servers read it from disk, so it is
// not requested for the candidates of every slice. The balances stay those that were ranked.
func (r *ranking) withMetadata(ctx context.Context, ranked []rankedAccount) (infos []AccountInfo, err error) {
	var changed []Account
	for _, a := range ranked {
		if a.Version > 0 { // version 0 has no metadata
			changed = append(changed, a.Number())
		}
	}
	described, err := r.c.Describe(ctx, changed...)
	if err != nil {
		return nil, err
	}
	metadata := map[string]*Metadata{}
	for _, a := range described {
		metadata[a.Name] = a.Metadata
	}
	for _, a := range ranked {
		a.Metadata = metadata[a.Name]
		infos = append(infos, a.AccountInfo)
	}
	return infos, nil
}
