package client

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

const (
	// maxAccountsPage is the largest page of Accounts, and its default size.
	maxAccountsPage = 256
	// maxListRounds bounds the requests that one call of Accounts sends to each cluster.
	maxListRounds = 16
)

// AccountQuery selects a page of the named accounts. An account must match every filter that is set.
type AccountQuery struct {
	Owner    string // the text before the first colon of the name
	Prefix   string // the beginning of the name
	After    string // a name, or the next value of the previous page; empty for the first page
	Limit    int    // at most 256; 0 means 256
	Currency Currency
	State    AccountState
	// Text has words that must all be in the metadata values. They match as in a SearchQuery.
	Text     string
	Metadata *Metadata // up to MaxSearchMetadata pairs that must be present exactly
	// At, if it is not zero, lists the accounts as they were at that time, as AccountAt does, without
	// their metadata. State then means the state at that time. Accounts that were opened later are
	// left out, so a page that is not the last can be short or empty. It cannot be combined with
	// Text or Metadata.
	At time.Time
	// Overdrawn lists only the accounts with a negative balance, whether or not a credit line covers it.
	Overdrawn bool
	// Sort, if it is not empty, ranks the accounts by balance. It needs a Currency, and cannot be
	// combined with After, At, Text, Metadata or a Limit above 256.
	Sort AccountSort
}

// Accounts lists accounts in the order of their names. Pass next as q.After to get the following
// page; next is "" on the last page. The cursor includes the filters, so they apply to the
// following page unless that call sets its own.
//
// Owner and Prefix are looked up in an index. The other filters are checked account by account, and
// one call examines at most 131,072 accounts per cluster. With those filters, a page that is not the
// last can be short or empty.
//
// A list waits about 0.5 s at most for unfinished transfers between clusters, and then shows them as
// pending.
//
// With q.Sort, it examines all accounts and returns the first q.Limit in that order, without further
// pages. A ranking is not a snapshot: each balance is read once, at some moment during the call, so
// money that moves meanwhile can appear in two accounts or in none.
//
// Errors: ErrClosed; *Error: usage for an invalid filter, unavailable if a cluster that may have
// matching accounts does not answer, refused for Text, Metadata and Sort if its leader is too old
// for them.
func (c *Client) Accounts(ctx context.Context, q AccountQuery) (infos []AccountInfo, next string, err error) {
	return pageWithCurrentTable(c, func(c *Client) ([]AccountInfo, string, error) { return c.listAccounts(ctx, q) })
}

func (c *Client) listAccounts(ctx context.Context, q AccountQuery) (infos []AccountInfo, next string, err error) {
	if q.Sort != "" {
		infos, err = rankAccounts(ctx, c, q)
		return infos, "", err
	}
	if q.isPast() {
		return c.accountsAt(ctx, q)
	}
	return c.listByName(ctx, q, true)
}

// listByName is Accounts for the current accounts in the order of their names. Without details, it
// is only a lookup: servers leave out the metadata, and do not wait for unfinished transfers.
func (c *Client) listByName(ctx context.Context, q AccountQuery, details bool) (infos []AccountInfo, next string, err error) {
	if err := q.resume(); err != nil {
		return nil, "", err
	}
	request, err := q.request()
	if err != nil {
		return nil, "", err
	}
	request.Options.Metadata = details
	clusters := c.clustersWith(&q)
	names, ok := q.names()
	if !ok {
		return nil, "", nil
	}
	request.Prefix = names.prefix
	withBareOwner := names.bareOwner && q.After < q.Owner
	for range maxListRounds {
		request.Limit = uint32(q.Limit - len(infos))
		page, err := c.mergedPage(ctx, clusters, &q, request)
		if err == nil && withBareOwner && !page.NoBareOwner {
			err = c.addBareOwner(ctx, &q, request, &page)
		}
		if err != nil {
			return nil, "", err
		}
		withBareOwner = false
		if infos, request.Cursor = append(infos, q.keep(page.Accounts)...), page.Next; page.Next == "" || len(infos) == q.Limit {
			break
		}
	}
	return infos, q.cursorAt(request.Cursor), nil
}

// addBareOwner begins the first page of an owner with the account whose name is the owner alone, if
// there is one and it matches.
func (c *Client) addBareOwner(ctx context.Context, q *AccountQuery, list query.AccountsArgs, page *serverapi.Accounts) error {
	request := query.AccountsArgs{Names: []string{q.Owner}, Options: list.Options}
	bare, err := c.askFiltered(ctx, c.homeOf(q.Owner), q, request)
	if err != nil {
		return err
	}
	page.Accounts = append(q.keep(bare.Accounts), page.Accounts...)
	limitPage(page, int(list.Limit))
	return nil
}

// limitPage moves the accounts after the first n to the next page.
func limitPage(page *serverapi.Accounts, n int) {
	if len(page.Accounts) > n {
		page.Accounts = page.Accounts[:n]
		page.Next = page.Accounts[n-1].Name
	}
}

// nameSet has the names that the Owner and the Prefix of a query both select.
type nameSet struct {
	prefix    string // all names that begin with it
	bareOwner bool   // also the name that is the owner alone
}

// names returns the names that a query selects, or false if its Owner and Prefix exclude each other.
// user-42 owns user-42 and user-42:eur, but not user-421:eur or user-42-b.
func (q *AccountQuery) names() (nameSet, bool) {
	switch {
	case q.Owner == "" || strings.HasPrefix(q.Prefix, q.Owner+":"):
		return nameSet{prefix: q.Prefix}, true
	case strings.HasPrefix(q.Owner, q.Prefix):
		return nameSet{prefix: q.Owner + ":", bareOwner: true}, true
	}
	return nameSet{}, false
}

// request validates and normalizes the query, and returns the request for its first page.
func (q *AccountQuery) request() (r query.AccountsArgs, err error) {
	if q.Limit <= 0 || q.Limit > maxAccountsPage {
		q.Limit = maxAccountsPage
	}
	if q.Currency, err = ParseCurrency(string(q.Currency)); err != nil {
		return r, &Error{Code: CodeUsage, Phase: "read", Message: err.Error()}
	}
	if err := q.checkSearch(); err != nil {
		return r, err
	}
	o := query.AccountOptions{Metadata: true, ByState: q.State != "", Overdrawn: q.Overdrawn}
	o.State, err = parseState(cmp.Or(q.State, AccountOpen), "read")
	list := query.AccountList{Options: o, Currency: shard.CurrencyOf(q.Currency), Cursor: q.After}
	return query.AccountsArgs{Prefix: q.Prefix, AccountList: list}, err
}

// keep applies the filters that lookups by name ignore.
func (q *AccountQuery) keep(accounts []AccountInfo) []AccountInfo {
	return slices.DeleteFunc(accounts, func(a AccountInfo) bool {
		if q.Overdrawn && !strings.HasPrefix(a.Balance, "-") {
			return true
		}
		return q.Currency != "" && a.Currency != string(q.Currency) || q.State != "" && a.State != q.State
	})
}

// clustersWith returns the clusters that can have accounts that match a query.
func (c *Client) clustersWith(q *AccountQuery) (clusters []shard.ID) {
	if owner, _, whole := strings.Cut(q.Prefix, ":"); whole || q.Owner != "" {
		return []shard.ID{c.homeOf(cmp.Or(q.Owner, owner))}
	}
	for i := range c.topology.Clusters {
		clusters = append(clusters, c.topology.Clusters[i].Shard)
	}
	return clusters
}

// mergedPage sends a request to the given clusters and merges their pages. The result ends at the
// lowest name at which a cluster's page was cut off, because that cluster may have further accounts
// that sort before the rest of the other pages.
func (c *Client) mergedPage(ctx context.Context, clusters []shard.ID, q *AccountQuery, request query.AccountsArgs) (merged serverapi.Accounts, err error) {
	pages, errs := conn.Gather(ctx, clusters, func(ctx context.Context, s shard.ID) (*serverapi.Accounts, error) {
		return c.askFiltered(ctx, s, q, request)
	})
	if err := cmp.Or(errs...); err != nil {
		return merged, err
	}
	for _, page := range pages {
		merged.Accounts = append(merged.Accounts, page.Accounts...)
		merged.NoBareOwner = page.NoBareOwner // an owner has only one cluster
		if page.Next != "" && (merged.Next == "" || page.Next < merged.Next) {
			merged.Next = page.Next
		}
	}
	merged.Accounts = slices.DeleteFunc(merged.Accounts, func(a AccountInfo) bool { return merged.Next != "" && a.Name > merged.Next })
	slices.SortFunc(merged.Accounts, func(a, b AccountInfo) int { return strings.Compare(a.Name, b.Name) })
	limitPage(&merged, int(request.Limit))
	return merged, nil
}
