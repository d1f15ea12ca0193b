package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// erasedAtOnce is how many texts a cluster erases in one log entry.
const erasedAtOnce = 64

// Erasure says what Client.Erase erases. Set any of IDs, Account and Accounts.
type Erasure struct {
	// IDs are transfers and holds. The erasure includes the refunds and reversals of a payment, and the
	// captures of a hold with their refunds, also those that were refused. Forced captures are included
	// even if their hold came later, was declined or cancelled, or never arrived.
	IDs []ID
	// Account is a customer's account. The erasure includes its metadata, and every transfer and hold
	// that names it, as if IDs had them all.
	Account Account
	// StatementOnly limits each account to its metadata and to what its statement shows, which is faster
	// in a large bank. That leaves out most refused transfers, and the holds in its favour.
	StatementOnly bool
	// Accounts are further accounts, each erased like Account. One pass over the history looks for up to
	// 1,024 of them, so this is much faster than a call for each.
	Accounts []Account
}

// Erased says what an erasure has covered. It counts operations whether or not they had text. After
// an error, more may have been erased than it says.
type Erased struct {
	Unknown         []ID // those of Erasure.IDs that no cluster knows, not even as the hold of a capture
	Operations      int  // the others of Erasure.IDs, and the operations that name any of the accounts
	Related         int  // further captures and refunds of those
	AccountMetadata bool // any of the accounts had metadata

	WithMetadata []Account // the accounts that had metadata, in order
}

// Erase permanently erases the Note of transfers and holds on every cluster, including Note.ID, the
// text of the sender's id. Amounts, accounts and the ID are kept. While all servers are up, the
// text leaves their files within an hour. It remains in earlier backups.
//
// To find the operations of accounts, Erase reads the whole history. For ids, it reads only the
// part that the search index does not cover. Only ctx limits how long that takes. If the error is
// nil, everything that existed when the call began is erased. Otherwise the erasure may be partial:
// repeat the call.
//
// Errors: ErrClosed, ErrNoAccount; ErrUnavailable, which names a cluster that may still have text;
// *Error, usage, for a company account. Nothing is erased if an account is found to be missing or
// the company's.
func (c *Client) Erase(ctx context.Context, q Erasure) (done Erased, err error) {
	accounts := q.accounts()
	if i := slices.IndexFunc(accounts, Account.OfBank); i >= 0 {
		return done, &Error{Code: CodeUsage, Phase: "change", Message: c.displayName(ctx, accounts[i]) + " is a company account: erase its transfers by id"}
	}
	var failed error // does not keep the rest from being erased
	if len(accounts) > 0 {
		done.WithMetadata, failed = eraseAllMetadata(ctx, c, accounts)
	}
	if errors.Is(failed, ErrNoAccount) {
		return done, failed
	}
	err = c.runWithCurrentTable(func(c *Client) error {
		done = Erased{AccountMetadata: len(done.WithMetadata) > 0, WithMetadata: done.WithMetadata}
		return newEraser(c).run(ctx, &q, &done)
	})
	return done, cmp.Or(failed, err)
}

// run carries out an erasure. It first erases the ids that the caller named, because the search for
// related operations may take long.
func (e *eraser) run(ctx context.Context, q *Erasure, done *Erased) (err error) {
	if done.Unknown, err = e.eraseIDs(ctx, q.IDs); err != nil {
		return err
	}
	known := slices.Collect(maps.Keys(e.found))
	if q.StatementOnly {
		for _, a := range q.accounts() {
			if err := e.eraseStatement(ctx, a); err != nil {
				return err
			}
		}
	} else if err := e.searchAccounts(ctx, q.accounts()); err != nil {
		return err
	}
	done.Operations = len(e.found)
	for _, id := range q.IDs {
		if !id.IsZero() {
			e.addLead(ledger.Target{ID: ledger.TransferID(id)})
		}
	}
	if err := e.lookUp(ctx, known); err != nil {
		return err
	}
	if err := e.followLeads(ctx); err != nil {
		return err
	}
	done.Related = len(e.found) - done.Operations
	absent := done.Unknown
	done.Unknown = nil
	for _, id := range absent {
		switch {
		case !e.captured[id]:
			done.Unknown = append(done.Unknown, id)
		case !e.found[id]: // a hold that never arrived
			e.found[id] = true
			done.Operations++
		}
	}
	return nil
}

// eraseIDs erases some operations, and returns the ids that no cluster knows.
func (e *eraser) eraseIDs(ctx context.Context, ids []ID) (unknown []ID, err error) {
	for some := range slices.Chunk(ids, erasedAtOnce) {
		known, err := e.c.eraseSome(ctx, some)
		if err != nil {
			return nil, err
		}
		for i, id := range some {
			if known[i] {
				e.found[id] = true
			} else {
				unknown = append(unknown, id)
			}
		}
	}
	return unknown, nil
}

// eraseStatement erases the operations in an account's statement.
func (e *eraser) eraseStatement(ctx context.Context, a Account) error {
	for o, more := (HistoryOptions{Limit: MaxHistoryLines}), true; more; more = o.Cursor != "" {
		page, err := e.c.History(ctx, a, o)
		if err == nil && page.Error != nil {
			err = page.Error
		}
		if err != nil {
			return err
		}
		var ids []ID
		for _, line := range page.Lines {
			if id, bad := ParseID(line.ID); bad == nil && !e.found[id] { // the opening has no id
				ids, e.found[id] = append(ids, id), true
			}
		}
		if _, err := e.eraseIDs(ctx, ids); err != nil {
			return err
		}
		o.Cursor = page.Next
	}
	return nil
}

// eraseSome erases the text of operations on all clusters of the current placement table. A cluster
// that splits afterwards passes the erasure on to its child.
func (c *Client) eraseSome(ctx context.Context, ids []ID) (known []bool, err error) {
	changes := make([]ledger.Change, len(ids))
	for i, id := range ids {
		changes[i] = ledger.EraseText(ledger.TransferID(id))
	}
	return c.eraseOn(ctx, c.routes.Shards(), changes, "the reference and metadata")
}

// eraseInheritedMetadata erases the copies of an account's earlier metadata that splits have left
// on other clusters. It covers the versions up to and including the argument through. The account's
// own cluster must already have replaced or erased the metadata of those versions.
func (c *Client) eraseInheritedMetadata(ctx context.Context, a Account, through uint32) error {
	return c.runWithCurrentTable(func(c *Client) error {
		home, _ := c.routes.Shard(shard.Account(a))
		relatives := slices.DeleteFunc(c.routes.Shards(), func(s shard.ID) bool { return s == home || c.founderOf(s) != c.founderOf(home) })
		_, err := c.eraseOn(ctx, relatives, []ledger.Change{ledger.EraseMetadata(shard.Account(a), through)}, "the account's earlier metadata")
		return err
	})
}

// eraseOn sends erasures to the given clusters. known[i] reports whether any cluster had the
// operation or account that changes[i] names. The argument what describes the erased text for error
// messages.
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
		explained := *e
		explained.Detail = "" // or a frontend would report it without the clusters
		explained.Message = fmt.Sprintf("%s may not be erased yet on %s: %s", what, strings.Join(lack, " and "), e.Message)
		return nil, &explained
	}
	return known, err
}
