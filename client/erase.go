package client

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// erasedAtOnce is how many texts a cluster erases in one entry of its log.
const erasedAtOnce = 64

// EraseText permanently erases the Note of transfers and holds on every cluster, including Note.ID,
// the text of the sender's id. Amounts, accounts and the ID are kept. Repeating it changes nothing.
// The clusters' logs have the text until they are cut, and earlier backups have it always. A bank that is restored from a later backup has none.
// unknown are the ids that no cluster knows.
// Errors: ErrClosed; *Error: one that can be retried names the clusters that may have the text still.
func (c *Client) EraseText(ctx context.Context, ids ...ID) (unknown []ID, err error) {
	for some := range slices.Chunk(ids, erasedAtOnce) {
		// All clusters of one table must have answered. One that splits afterwards passes the erasure on.
		known, err := follow(c, func(c *Client) ([]bool, error) { return c.eraseSome(ctx, some) })
		if err != nil {
			return nil, err
		}
		for i, id := range some {
			if !known[i] {
				unknown = append(unknown, id)
			}
		}
	}
	return unknown, nil
}

func (c *Client) eraseSome(ctx context.Context, ids []ID) (known []bool, err error) {
	changes := make([]ledger.Change, len(ids))
	for i, id := range ids {
		changes[i] = ledger.EraseText(ledger.TransferID(id))
	}
	return c.eraseOn(ctx, c.routes.Shards(), changes, "the reference and metadata")
}

// eraseInheritedMetadata erases the copies of an account's earlier metadata that splits have left on
// other clusters. The account's own cluster must have replaced or erased what the versions up to through have set.
func (c *Client) eraseInheritedMetadata(ctx context.Context, a Account, through uint32) error {
	return c.following(func(c *Client) error {
		home, _ := c.routes.Shard(shard.Account(a))
		relatives := slices.DeleteFunc(c.routes.Shards(), func(s shard.ID) bool { return s == home || c.founderOf(s) != c.founderOf(home) })
		_, err := c.eraseOn(ctx, relatives, []ledger.Change{ledger.EraseMetadata(shard.Account(a), through)}, "the account's earlier metadata")
		return err
	})
}

// eraseOn sends erasures to some clusters, and reports for each whether a cluster knew its subject.
// what names the erased text in an error.
func (c *Client) eraseOn(ctx context.Context, clusters []shard.ID, changes []ledger.Change, what string) (known []bool, err error) {
	known = make([]bool, len(changes))
	results, errs := conn.Gather(ctx, clusters, func(ctx context.Context, s shard.ID) ([]wire.Result, error) {
		return c.view.Changes(ctx, session.Call{Shard: s}, changes)
	})
	var lack []string
	for i, s := range clusters {
		if errs[i] != nil {
			lack, err = append(lack, s.String()), errs[i]
		}
		for j := range results[i] {
			known[j] = known[j] || results[i][j].Code == ledger.ResultChanged
		}
	}
	if e, ok := err.(*Error); ok && e.Retryable {
		slices.Sort(lack)
		told := *e
		told.Message = fmt.Sprintf("%s may not be erased yet on %s: %s", what, strings.Join(lack, " and "), e.Message)
		return nil, &told
	}
	return known, err
}
