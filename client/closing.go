package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// closingPage is how many accounts one request asks a cluster for.
const closingPage = 256

// Closing lists every account's balance at the cut of an audit, which is the point where the audit
// took its snapshot. Payments continue during the call. epoch is the audit's Epoch. The callback
// gets one page of accounts at a time, with the company accounts last. The clusters keep a cut for
// the 15 audits that follow it.
//
// Errors: ErrClosed, ErrUnavailable; ErrRefused if the cut is not known; any error from the
// callback.
func (c *Client) Closing(ctx context.Context, epoch uint32, each func([]AccountInfo) error) error {
	own, version := companySums{}, c.latest().routes.Version()
	for at := (closingCursor{position: fmt.Sprint(epoch)}); !at.atBank(); {
		var page []AccountInfo
		var err error
		if page, at, err = c.closingStep(ctx, epoch, at, closingPage); err != nil {
			return err
		}
		if err := each(slices.DeleteFunc(page, own.addIfCompany)); err != nil {
			return err
		}
	}
	if c.latest().routes.Version() == version {
		return each(own.accounts(ctx, c))
	}
	// A cluster split during the listing, so the sums collected above may include a balance twice.
	// Read the company accounts again.
	accounts, err := c.bankClosing(ctx, epoch)
	if err != nil {
		return err
	}
	return each(accounts)
}

// closingStep reads one page from the cluster at a cursor, and returns the cursor after it.
func (c *Client) closingStep(ctx context.Context, epoch uint32, at closingCursor, limit int) ([]AccountInfo, closingCursor, error) {
	return pageWithCurrentTable(c, func(c *Client) ([]AccountInfo, closingCursor, error) {
		cluster, position, ok := at.place(c.routes, epoch)
		if !ok {
			c.view.Refresh(ctx) // the cursor may be from a newer table
			return nil, at, badClosingCursor(at.String(), epoch)
		}
		q, start := query.ClosingArgs{Limit: uint32(limit), Cursor: position}, fmt.Sprint(epoch)
		page, err := conn.Query(ctx, c.view, cluster, 0, query.Closing.With(q))
		if errors.Is(err, ErrRefused) && position != start { // either the audit or the position is unknown
			q.Limit, q.Cursor = 1, start
			if _, err = conn.Query(ctx, c.view, cluster, 0, query.Closing.With(q)); err == nil {
				err = badClosingCursor(at.String(), epoch)
			}
		}
		_, last := c.routes.Series(cluster)
		next := at.after(&page, last, epoch)
		return withoutHidden(c.topology, page.Accounts), next, err
	})
}

// bankClosing returns the company accounts at an audit's cut, added up over all clusters.
func (c *Client) bankClosing(ctx context.Context, epoch uint32) ([]AccountInfo, error) {
	return withCurrentTable(c, func(c *Client) ([]AccountInfo, error) {
		return c.sumShares(ctx, func(ctx context.Context, cluster shard.Cluster) (shares []AccountInfo, err error) {
			q := query.ClosingArgs{Limit: closingPage, Cursor: fmt.Sprint(epoch), Only: wire.BankOnly}
			for q.Cursor != "" && err == nil {
				var page serverapi.Accounts
				page, err = conn.Query(ctx, c.view, cluster.Shard, 0, query.Closing.With(q))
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
func (c *Client) ClosingPage(ctx context.Context, epoch uint32, after string, limit int) (accounts []AccountInfo, next string, err error) {
	if limit < 1 {
		return nil, "", &Error{Code: CodeUsage, Phase: "read", Message: fmt.Sprintf("invalid limit %d: must be at least 1", limit)}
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
		var page []AccountInfo
		if page, at, err = c.closingStep(ctx, epoch, at, min(closingPage, limit-len(accounts))); err != nil {
			return nil, "", err
		}
		accounts = append(accounts, slices.DeleteFunc(page, companySums{}.addIfCompany)...)
	}
	own, err := c.bankClosing(ctx, epoch)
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

// BankAccount returns a company account's balance in each currency, added up over all clusters. The
// clusters are read at slightly different moments; Closing has the exact balances at an audit's
// cut.
//
// Errors: ErrClosed, ErrUnavailable.
func (c *Client) BankAccount(ctx context.Context, a Account) ([]AccountInfo, error) {
	return withCurrentTable(c, func(c *Client) ([]AccountInfo, error) { return c.bankAccount(ctx, a) })
}

func (c *Client) bankAccount(ctx context.Context, a Account) ([]AccountInfo, error) {
	return c.sumShares(ctx, func(ctx context.Context, cluster shard.Cluster) ([]AccountInfo, error) {
		page, err := conn.Query(ctx, c.view, cluster.Shard, 0, query.Accounts.With(query.AccountsArgs{Accounts: []shard.Account{shard.Account(a)}}))
		return page.Accounts, err
	})
}

// sumShares adds up the company accounts over all clusters. Each cluster keeps its own balance of
// such an account, called its share. sumShares calls read once for each cluster to get its shares.
func (c *Client) sumShares(ctx context.Context, read func(context.Context, shard.Cluster) ([]AccountInfo, error)) ([]AccountInfo, error) {
	shares, errs := conn.Gather(ctx, c.topology.Clusters, read)
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	own := companySums{}
	for _, share := range slices.Concat(shares...) {
		own.addIfCompany(share)
	}
	return own.accounts(ctx, c), nil
}

// companySums adds up the clusters' shares of the company accounts, by number and currency.
type companySums map[[2]string]*big.Int

// addIfCompany adds a share of a company account. It returns false for a customer account.
func (own companySums) addIfCompany(a AccountInfo) bool {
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

func (own companySums) accounts(ctx context.Context, c *Client) (infos []AccountInfo) {
	for key, sum := range own {
		a := AccountInfo{Account: key[0], Currency: key[1], State: AccountOpen, Balance: sum.String()}
		a.Name = c.Books().nameOf(ctx, a.Number())
		infos = append(infos, a)
	}
	slices.SortFunc(infos, func(a, b AccountInfo) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), cmp.Compare(a.Currency, b.Currency))
	})
	return withoutHidden(c.topology, infos)
}
