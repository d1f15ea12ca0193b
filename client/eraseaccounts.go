package client

import (
	"context"
	"slices"
	"sync"
)

// accounts returns all accounts of an erasure, each once and in order.
func (q *Erasure) accounts() []Account {
	all := slices.Clone(q.Accounts)
	if q.Account != 0 {
		all = append(all, q.Account)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// eraseAllMetadata erases the metadata of some sorted accounts, and returns those that had any. If
// one does not exist, it erases nothing.
func eraseAllMetadata(ctx context.Context, c *Client, accounts []Account) (had []Account, err error) {
	infos, err := c.describe(ctx, identityOnly, accounts...)
	if err != nil {
		return nil, err
	}
	for i, a := range accounts {
		if i == len(infos) || infos[i].Number() != a {
			return nil, c.view.NoAccount(a)
		}
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var mu sync.Mutex // guards had
	eachConcurrently(accounts, func(a Account) {
		if ctx.Err() != nil {
			return
		}
		erased, err := c.EraseMetadata(ctx, a)
		if err != nil {
			fail(err)
		}
		if erased {
			mu.Lock()
			defer mu.Unlock()
			had = append(had, a)
		}
	})
	slices.Sort(had)
	return had, context.Cause(ctx)
}
