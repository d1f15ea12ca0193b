package balances

import (
	"cmp"
	"context"
	"math/big"
	"slices"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Company returns the balances of company accounts in each currency, added up over all clusters.
//
// Errors: ErrClosed, ErrUnavailable.
func (r Reader) Company(ctx context.Context, accounts ...api.Account) ([]api.AccountInfo, error) {
	return withCurrentTable(r, func(r Reader) ([]api.AccountInfo, error) { return r.company(ctx, accounts) })
}

func (r Reader) company(ctx context.Context, accounts []api.Account) ([]api.AccountInfo, error) {
	numbers := make([]shard.Account, len(accounts))
	for i, a := range accounts {
		numbers[i] = shard.Account(a)
	}
	return r.sumShares(ctx, func(ctx context.Context, cluster shard.Cluster) (shares []api.AccountInfo, _ error) {
		for some := range slices.Chunk(numbers, wire.MaxQueryItems) {
			page, err := conn.Query(ctx, r.View, cluster.Shard, 0, query.Accounts.With(query.AccountsArgs{Accounts: some}))
			if err != nil {
				return nil, err
			}
			shares = append(shares, page.Accounts...)
		}
		return shares, nil
	})
}

// Past has the balances of accounts at a time, one for each currency that they had.
type Past struct {
	Balances    []api.AccountInfo
	Provisional bool // as in Client.AccountAt, but also if there is no balance
}

// CompanyAt is Company for a past time.
func (r Reader) CompanyAt(ctx context.Context, at time.Time, accounts ...api.Account) (Past, error) {
	return withCurrentTable(r, func(r Reader) (Past, error) { return r.companyAt(ctx, accounts, at) })
}

func (r Reader) companyAt(ctx context.Context, accounts []api.Account, at time.Time) (Past, error) {
	// Ask every cluster whether the time is final, because a cluster without a balance of these
	// accounts could still get a payment that is dated at or before it.
	finalities, errs := conn.Gather(ctx, r.View.Topology.Clusters, func(ctx context.Context, cluster shard.Cluster) (serverapi.Finality, error) {
		return conn.Query(ctx, r.View, cluster.Shard, 0, query.Finality.With(query.AtTime{AtNs: conn.UnixNs(at)}))
	})
	if err := cmp.Or(errs...); err != nil {
		return Past{}, err
	}
	own, provisional := companySums{}, slices.ContainsFunc(finalities, func(f serverapi.Finality) bool { return !f.Final })
	for some := range slices.Chunk(accounts, PageSize) {
		shares, err := r.Rewind(ctx, some, at)
		if err != nil {
			return Past{}, err
		}
		for _, share := range shares {
			own.addIfCompany(share)
		}
	}
	infos := own.accounts(ctx, r)
	for i := range infos {
		infos[i].Provisional = provisional
	}
	return Past{infos, provisional}, nil
}

// sumShares adds up the company accounts over all clusters. Each cluster keeps its own balance of
// such an account, called its share. sumShares calls read once for each cluster to get its shares.
func (r Reader) sumShares(ctx context.Context, read func(context.Context, shard.Cluster) ([]api.AccountInfo, error)) ([]api.AccountInfo, error) {
	shares, errs := conn.Gather(ctx, r.View.Topology.Clusters, read)
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	own := companySums{}
	for _, share := range slices.Concat(shares...) {
		own.addIfCompany(share)
	}
	return own.accounts(ctx, r), nil
}

// companySums adds up the clusters' shares of the company accounts, by number and currency.
type companySums map[[2]string]*big.Int

// addIfCompany adds a share of a company account. It returns false for a customer account.
func (own companySums) addIfCompany(a api.AccountInfo) bool {
	if !shard.Account(a.Number()).OfBank() {
		return false
	}
	key := [2]string{a.Account, a.Currency}
	if own[key] == nil {
		own[key] = new(big.Int)
	}
	part, _ := new(big.Int).SetString(a.Balance, 10)
	own[key].Add(own[key], part)
	return true
}

func (own companySums) accounts(ctx context.Context, r Reader) (infos []api.AccountInfo) {
	for key, sum := range own {
		a := api.AccountInfo{Account: key[0], Currency: key[1], State: api.AccountOpen, Balance: sum.String()}
		a.Name = r.CompanyName(ctx, a.Number())
		infos = append(infos, a)
	}
	slices.SortFunc(infos, func(a, b api.AccountInfo) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), cmp.Compare(a.Currency, b.Currency))
	})
	return WithoutHidden(r.View.Topology, infos)
}
