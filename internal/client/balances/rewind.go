package balances

import (
	"cmp"
	"context"
	"slices"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/query"
)

// Rewind returns up to 256 accounts as they were at a time, in no particular order. For a company
// account it returns the share of each cluster.
func (r Reader) Rewind(ctx context.Context, accounts []api.Account, at time.Time) ([]api.AccountInfo, error) {
	infos, errs := conn.Gather(ctx, r.View.Topology.Clusters, func(ctx context.Context, cluster shard.Cluster) ([]api.AccountInfo, error) {
		q := query.PastAccountsArgs{AtNs: conn.UnixNs(at)}
		for _, a := range accounts {
			if home, _ := r.View.Routes.Shard(shard.Account(a)); home == cluster.Shard || a.OfBank() {
				q.Accounts = append(q.Accounts, shard.Account(a))
			}
		}
		if len(q.Accounts) == 0 {
			return nil, nil
		}
		return r.rewindOn(ctx, cluster.Shard, q)
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	return slices.Concat(infos...), nil
}

// rewindOn repeats a query for past accounts until the cluster has gone back far enough.
func (r Reader) rewindOn(ctx context.Context, s shard.ID, q query.PastAccountsArgs) ([]api.AccountInfo, error) {
	for {
		page, err := conn.Query(ctx, r.View, s, 0, query.PastAccounts.With(q))
		if err != nil {
			return nil, err
		}
		if q.Cursor = page.Next; q.Cursor != "" {
			continue
		}
		for i := range page.Accounts {
			page.Accounts[i].Provisional = page.Provisional
		}
		return page.Accounts, nil
	}
}
