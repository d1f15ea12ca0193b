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

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// closingPage is how many accounts a cluster tells at once.
const closingPage = 256

// Closing closes the books: it tells every account's balance at an audit's cut, while the bank works. each gets some accounts at a time, the bank's
// own ones last. The clusters remember a cut for the 15 audits that follow.
// Errors: ErrClosed; *Error, refused if the cut is not known, unavailable; the one that each returns.
func (c *Client) Closing(ctx context.Context, epoch uint32, each func([]AccountInfo) error) error {
	own, err := c.walkClosing(ctx, epoch, "", each)
	if err != nil {
		return err
	}
	return each(own)
}

// walkClosing calls each with every page of customers' accounts at an audit's cut, and returns the
// bank's own accounts, added up over all clusters. filter is "" or wire.BankOnly.
func (c *Client) walkClosing(ctx context.Context, epoch uint32, filter string, each func([]AccountInfo) error) ([]AccountInfo, error) {
	own := bankSums{}
	for i := range c.topology.Clusters {
		q := wire.QueryRequest{Kind: wire.QueryClosing, Limit: closingPage, Cursor: fmt.Sprint(epoch), Text: filter}
		for q.Cursor != "" {
			page, err := askQuery[accountPage](ctx, c, c.topology.Clusters[i].Shard, 0, &q)
			if err != nil {
				return nil, err
			}
			q.Cursor = page.Next
			if err := each(slices.DeleteFunc(page.Accounts, own.take)); err != nil {
				return nil, err
			}
		}
	}
	return own.accounts(c), nil
}

// ClosingPage is Closing for callers that keep no state between requests. It returns the next
// accounts of the same list, at most limit, and the cursor to pass as after for the following page.
// The first page is after "", and the last page returns "".
// Errors: ErrClosed; *Error: usage for an invalid cursor or limit, refused if the audit is not
// known, unavailable.
func (c *Client) ClosingPage(ctx context.Context, epoch uint32, after string, limit int) (accounts []AccountInfo, next string, err error) {
	if limit < 1 {
		return nil, "", &Error{Code: CodeUsage, Phase: "read", Message: fmt.Sprintf("invalid limit %d: must be at least 1", limit)}
	}
	// A cursor is CLUSTER.POSITION. After the last cluster, the position is AUDIT.N and counts the
	// bank's own accounts that have been returned.
	clusters, start := c.topology.Clusters, fmt.Sprint(epoch)
	index, position, _ := strings.Cut(cmp.Or(after, "0."+start), ".")
	i, err := strconv.Atoi(index)
	if err != nil || i < 0 || i > len(clusters) || !strings.HasPrefix(position+".", start+".") {
		return nil, "", badClosingCursor(after, epoch)
	}
	for i < len(clusters) {
		if len(accounts) == limit {
			return accounts, fmt.Sprintf("%d.%s", i, position), nil
		}
		q := wire.QueryRequest{Kind: wire.QueryClosing, Limit: uint32(min(closingPage, limit-len(accounts))), Cursor: position}
		page, err := askQuery[accountPage](ctx, c, clusters[i].Shard, 0, &q)
		if errors.Is(err, ErrRefused) && position != start { // either the audit or the position is unknown
			q.Limit, q.Cursor = 1, start
			if _, err = askQuery[accountPage](ctx, c, clusters[i].Shard, 0, &q); err == nil {
				err = badClosingCursor(after, epoch)
			}
		}
		if err != nil {
			return nil, "", err
		}
		accounts = append(accounts, slices.DeleteFunc(page.Accounts, bankSums{}.take)...)
		if position = page.Next; position == "" {
			i, position = i+1, start
		}
	}
	own, err := c.walkClosing(ctx, epoch, wire.BankOnly, func([]AccountInfo) error { return nil })
	if err != nil {
		return nil, "", err
	}
	from, err := strconv.Atoi(cmp.Or(strings.TrimPrefix(position[len(start):], "."), "0"))
	if err != nil || from < 0 || from > len(own) {
		return nil, "", badClosingCursor(after, epoch)
	}
	to := from + min(len(own)-from, limit-len(accounts))
	if to < len(own) {
		next = fmt.Sprintf("%d.%s.%d", i, start, to)
	}
	return append(accounts, own[from:to]...), next, nil
}

func badClosingCursor(text string, epoch uint32) error {
	return &Error{Code: CodeUsage, Phase: "read",
		Message: fmt.Sprintf("invalid cursor %.100q: pass the value that the previous page of audit %d returned, unchanged", text, epoch)}
}

// BankAccount returns one of the bank's own accounts: its balance in each currency, added up over all clusters as they have it now. An audit has it
// exactly.
// Errors: ErrClosed; *Error, unavailable.
func (c *Client) BankAccount(ctx context.Context, a Account) ([]AccountInfo, error) {
	own := bankSums{}
	for i := range c.topology.Clusters {
		page, err := askQuery[accountPage](ctx, c, c.topology.Clusters[i].Shard, 0, &wire.QueryRequest{Kind: wire.QueryAccounts, Accounts: []shard.Account{shard.Account(a)}})
		if err != nil {
			return nil, err
		}
		for _, part := range page.Accounts {
			own.take(part)
		}
	}
	return own.accounts(c), nil
}

// bankSums adds up the parts of the bank's own accounts, by number and currency.
type bankSums map[[2]string]*big.Int

// take adds an account, if it is the bank's.
func (own bankSums) take(a AccountInfo) bool {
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

func (own bankSums) accounts(c *Client) (infos []AccountInfo) {
	for key, sum := range own {
		a := AccountInfo{Account: key[0], Currency: key[1], State: AccountOpen, Balance: sum.String()}
		a.Name = c.topology.NameOf(shard.Account(a.Number()))
		infos = append(infos, a)
	}
	slices.SortFunc(infos, func(a, b AccountInfo) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), cmp.Compare(a.Currency, b.Currency))
	})
	return infos
}
