package balances

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// PageSize is how many accounts one request asks a cluster for.
const PageSize = 256

// Closing lists every account's balance at the cut of an audit, which is the point where the audit
// took its snapshot. Payments continue during the call. epoch is the audit's Epoch. The callback
// gets one page of accounts at a time, with the company accounts last. The clusters keep a cut for
// the 15 audits that follow it.
//
// Errors: ErrClosed, ErrUnavailable; ErrRefused if the cut is not known; any error from the
// callback.
func (r Reader) Closing(ctx context.Context, epoch uint32, each func([]api.AccountInfo) error) error {
	own, version := companySums{}, r.View.Latest().Routes.Version()
	for at := (closingCursor{position: fmt.Sprint(epoch)}); !at.atBank(); {
		var page []api.AccountInfo
		var err error
		if page, at, err = r.closingStep(ctx, epoch, at, PageSize); err != nil {
			return err
		}
		if err := each(slices.DeleteFunc(page, own.addIfCompany)); err != nil {
			return err
		}
	}
	if r.View.Latest().Routes.Version() == version {
		return each(own.accounts(ctx, r))
	}
	// A cluster split during the listing, so the sums collected above may include a balance twice.
	// Read the company accounts again.
	accounts, err := r.bankClosing(ctx, epoch)
	if err != nil {
		return err
	}
	return each(accounts)
}

// closingStep reads one page from the cluster at a cursor, and returns the cursor after it.
func (r Reader) closingStep(ctx context.Context, epoch uint32, at closingCursor, limit int) ([]api.AccountInfo, closingCursor, error) {
	next := at
	page, err := withCurrentTable(r, func(r Reader) (page []api.AccountInfo, err error) {
		page, next, err = r.readPage(ctx, epoch, at, limit)
		return page, err
	})
	return page, next, err
}

func (r Reader) readPage(ctx context.Context, epoch uint32, at closingCursor, limit int) ([]api.AccountInfo, closingCursor, error) {
	cluster, position, ok := at.place(r.View.Routes, epoch)
	if !ok {
		r.View.Refresh(ctx) // the cursor may be from a newer table
		return nil, at, badClosingCursor(at.String(), epoch)
	}
	q, start := query.ClosingArgs{Limit: uint32(limit), Cursor: position}, fmt.Sprint(epoch)
	page, err := conn.Query(ctx, r.View, cluster, 0, query.Closing.With(q))
	if errors.Is(err, conn.ErrRefused) && position != start { // either the audit or the position is unknown
		q.Limit, q.Cursor = 1, start
		if _, err = conn.Query(ctx, r.View, cluster, 0, query.Closing.With(q)); err == nil {
			err = badClosingCursor(at.String(), epoch)
		}
	}
	_, last := r.View.Routes.Series(cluster)
	next := at.after(&page, last, epoch)
	return WithoutHidden(r.View.Topology, page.Accounts), next, err
}

// bankClosing returns the company accounts at an audit's cut, added up over all clusters.
func (r Reader) bankClosing(ctx context.Context, epoch uint32) ([]api.AccountInfo, error) {
	return withCurrentTable(r, func(r Reader) ([]api.AccountInfo, error) {
		return r.sumShares(ctx, func(ctx context.Context, cluster shard.Cluster) (shares []api.AccountInfo, err error) {
			q := query.ClosingArgs{Limit: PageSize, Cursor: fmt.Sprint(epoch), BankOnly: true}
			for q.Cursor != "" && err == nil {
				var page serverapi.Accounts
				page, err = conn.Query(ctx, r.View, cluster.Shard, 0, query.Closing.With(q))
				shares, q.Cursor = append(shares, page.Accounts...), page.Next
			}
			return shares, err
		})
	})
}

// ClosingPage is Closing for callers that keep no state between requests. It returns up to limit
// accounts of the same list, and the cursor for the next page. The parameter after is "" for the
// first page, and otherwise the cursor that the previous call returned. On the last page, the
// returned cursor is "".
//
// Errors: ErrClosed; *Error: usage for an invalid cursor or limit, refused if the audit is not
// known, unavailable.
func (r Reader) ClosingPage(ctx context.Context, epoch uint32, after string, limit int) (accounts []api.AccountInfo, next string, err error) {
	if limit < 1 {
		return nil, "", &api.Error{Code: api.CodeUsage, Phase: "read", Message: fmt.Sprintf("invalid limit %d: must be at least 1", limit)}
	}
	start := fmt.Sprint(epoch)
	at, ok := parseClosingCursor(cmp.Or(after, "0."+start), epoch)
	if !ok {
		return nil, "", badClosingCursor(after, epoch)
	}
	for !at.atBank() {
		if len(accounts) == limit {
			return accounts, at.String(), nil
		}
		var page []api.AccountInfo
		if page, at, err = r.closingStep(ctx, epoch, at, min(PageSize, limit-len(accounts))); err != nil {
			return nil, "", err
		}
		accounts = append(accounts, slices.DeleteFunc(page, companySums{}.addIfCompany)...)
	}
	own, err := r.bankClosing(ctx, epoch)
	if err != nil {
		return nil, "", err
	}
	from, err := strconv.Atoi(cmp.Or(strings.TrimPrefix(at.position[len(start):], "."), "0"))
	if err != nil || from < 0 || from > len(own) {
		return nil, "", badClosingCursor(after, epoch)
	}
	to := from + min(len(own)-from, limit-len(accounts))
	if to < len(own) {
		at.position = fmt.Sprintf("%s.%d", start, to)
		next = at.String()
	}
	return append(accounts, own[from:to]...), next, nil
}
