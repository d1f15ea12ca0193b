package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// The default and the maximum of HistoryOptions.Limit.
const (
	DefaultHistoryLines = 50
	MaxHistoryLines     = 10_000
)

// History is a page of an account's statement, newest line first, with the account's current
// balances.
type History struct {
	Account string `json:"account"`
	Shard   int    `json:"shard"`
	Cluster string `json:"cluster"`
	api.Freshness
	Name       string        `json:"name,omitempty"`
	Currency   string        `json:"currency,omitempty"`
	Balance    string        `json:"balance"`
	Available  string        `json:"available"`
	Held       string        `json:"held"`
	PendingIn  string        `json:"pending_in"`
	PendingOut string        `json:"pending_out"`
	Lines      []HistoryLine `json:"lines"`
	Next       string        `json:"next,omitempty"` // the cursor of the next page; empty on the last page
	Error      *Error        `json:"error,omitempty"`

	// OpeningBalance and ClosingBalance are set if the request has a period. The opening balance
	// plus the amounts of all posted and opening lines equals the closing balance. OpeningBalance
	// is set on the last page. ClosingBalance is set on every page, except for empty pages before
	// the first line.
	OpeningBalance string `json:"opening_balance,omitempty"` // with a period, on the last page
	ClosingBalance string `json:"closing_balance,omitempty"` // with a period
	// Provisional says that payments can still be dated within the period, so it may get more
	// lines.
	Provisional bool `json:"provisional,omitempty"`
}

func historyFrom(p *serverapi.Period) History {
	return History{
		Account: p.Account, Shard: p.Shard, Cluster: p.Cluster, Freshness: p.Freshness, Name: p.Name, Currency: p.Currency,
		Balance: p.Balance, Available: p.Available, Held: p.Held, PendingIn: p.PendingIn, PendingOut: p.PendingOut,
		Lines: p.Lines, Next: p.Next, OpeningBalance: p.OpeningBalance, ClosingBalance: p.ClosingBalance, Provisional: p.Provisional,
	}
}

// HistoryOptions select a page of a statement, and the server that answers. The zero value asks the
// leader for the newest lines, in a linearizable read.
type HistoryOptions struct {
	Limit  int    // lines per page, at most MaxHistoryLines; 0 means DefaultHistoryLines
	Cursor string // the Next of the previous page; empty for the newest lines
	Stale  bool   // read from any replica; History.Behind says how far it lags
	Server int    // if not 0, read what this server has applied, which may be stale
	// From and To select a period: lines at or after From, and before To. Zero means no bound. Posted
	// lines are selected and sorted by their commit times. Finding old lines can take long, so a page
	// can be short or empty and still have a Next.
	From, To time.Time
	// Effective, if it is not zero, selects and sorts the lines by effective date instead. The statement then
	// has only the lines that moved money, and they have no Available.
	Effective Period
	// Cluster applies only to a company account, for which every cluster keeps a separate balance.
	// If Cluster is 0, the statement covers the whole bank and has only the lines that moved money.
	// Otherwise it has all lines of that cluster's balance.
	Cluster int
	// Currency chooses among the statements of a company account, which has one per currency. It is
	// required if the account has been used in several currencies.
	Currency Currency
	// Posted limits the statement to its posted and opening lines, whose amounts add up to the balance.
	// As with a period, a page can then be short and still have a Next.
	Posted bool

	period *query.Interval // nil for the whole statement
}

// History returns a page of an account's statement, newest line first. Each line is a change of the
// account's balance or of its held or pending amounts, with the running balance in minor units. A
// refused transfer changed nothing, so it has no line.
//
// Pass Next as o.Cursor to get the following page. All pages together are the statement as it was
// when the first page was read, even if the account changes between calls. Next includes From, To,
// Cluster, Currency and Posted, so they apply to the following page unless that call sets its own.
//
// A strong read includes every transfer that was reported as committed before the call. Among the
// transfers that run during the call, a cross-shard one may still appear as reserved while a later
// one is already posted.
//
// The client assembles a page from several requests. If one after the first fails, History.Error
// says why, and Next continues from there.
//
// Errors: ErrClosed, ErrNoAccount, ErrUnavailable; ErrRefused for a cursor that does not belong to
// this account; a usage error for invalid options.
func (c *Client) History(ctx context.Context, a Account, o HistoryOptions) (History, error) {
	return withCurrentTable(c, func(c *Client) (History, error) { return c.history(ctx, a, o) })
}

func (c *Client) history(ctx context.Context, a Account, o HistoryOptions) (History, error) {
	out := History{Account: a.String(), Lines: []HistoryLine{}}
	if err := o.resume(); err != nil {
		return out, err
	}
	if !o.To.IsZero() && o.From.After(o.To) {
		return out, reversedPeriod()
	}
	if o.Limit = cmp.Or(o.Limit, DefaultHistoryLines); o.Limit < 0 || o.Limit > MaxHistoryLines {
		return out, &Error{Code: CodeUsage, Message: fmt.Sprintf("statement page size must be 1 to %d lines, got %d", MaxHistoryLines, o.Limit)}
	}
	read := c.clusterHistory
	if o.Effective != (Period{}) || strings.HasPrefix(o.Cursor, datedPrefix) {
		read = c.Books().statement
	} else if a.OfBank() && o.Cluster == 0 {
		read = c.Books().merged
	}
	out, err := read(ctx, a, o)
	if err == nil {
		if err = c.completeLines(ctx, out.Lines); errors.Is(err, ErrUnavailable) && !out.Strong {
			err = nil // a stale read is for outages, so it shows what it has
		}
	}
	return out, err
}

// clusterHistory reads a page of the statement that one cluster has.
func (c *Client) clusterHistory(ctx context.Context, a Account, o HistoryOptions) (History, error) {
	out := History{Account: a.String(), Lines: []HistoryLine{}}
	cluster, err := c.historyCluster(a, &o)
	if err != nil {
		if _, _, known := c.topology.Server(shard.ServerID(o.Server)); o.Server > 0 && !known || shard.Account(a).OfBank() && c.topology.Cluster(shard.ID(o.Cluster)) == nil {
			c.view.Refresh(ctx) // a split may have added it
		}
		return out, err
	}
	read := func(o HistoryOptions) (History, error) {
		if o.From.IsZero() && o.To.IsZero() {
			return c.historyPage(ctx, cluster, a, o)
		}
		return c.historyOfPeriod(ctx, cluster, a, o)
	}
	if o.Posted {
		out, err = postedLines(o, read)
	} else {
		out, err = read(o)
	}
	out.Next = o.cursorAt(a, out.Next)
	return out, err
}

// historyOfPeriod reads a page of the lines between o.From and o.To.
func (c *Client) historyOfPeriod(ctx context.Context, cluster *shard.Cluster, a Account, o HistoryOptions) (History, error) {
	period, toNs := o, int64(math.MaxInt64)
	if !o.To.IsZero() {
		toNs = conn.UnixNs(o.To)
	}
	period.period = &query.Interval{FromNs: conn.UnixNs(o.From), ToNs: toNs}
	return c.historyPage(ctx, cluster, a, period)
}

// historyPage reads up to o.Limit lines, restricted to o.period if that is set. It takes and
// returns the servers' cursors, without the filters that cursorAt adds.
func (c *Client) historyPage(ctx context.Context, cluster *shard.Cluster, a Account, o HistoryOptions) (out History, err error) {
	out = History{Account: a.String(), Shard: int(cluster.Shard), Cluster: cluster.Shard.String(), Lines: []HistoryLine{}}
	page := func(server shard.ServerID, limit int, cursor string) (History, error) {
		q := query.StatementArgs{
			Account: shard.Account(a), Limit: uint32(limit), Cursor: cursor, Currency: shard.CurrencyOf(o.Currency),
			Encoding: serverapi.Compact,
		}
		if o.period != nil {
			p, err := conn.Query(ctx, c.view, cluster.Shard, server, query.Period.With(query.PeriodArgs{StatementArgs: q, Period: *o.period}))
			return historyFrom(&p), err
		}
		h, err := conn.Query(ctx, c.view, cluster.Shard, server, query.Statement.With(q))
		return historyFrom(&serverapi.Period{History: h}), err
	}
	var first History
	from, err := c.view.ReadFrom(ctx, cluster, conn.Replicas{Stale: o.Stale, Server: o.Server}, func(server shard.ServerID) (_ *api.Freshness, err error) {
		first, err = page(server, o.Limit, o.Cursor)
		return &first.Freshness, err
	})
	if err != nil {
		return out, err
	}
	out = first
	for began := time.Now(); out.Next != "" && len(out.Lines) < o.Limit && (o.period == nil || time.Since(began) < scanBound); {
		more, err := page(from, o.Limit-len(out.Lines), out.Next)
		if err != nil {
			if errors.As(err, &out.Error) {
				err = nil
			}
			return out, err
		}
		out.Lines, out.Next = append(out.Lines, more.Lines...), more.Next
		out.OpeningBalance, out.ClosingBalance = more.OpeningBalance, more.ClosingBalance
	}
	return out, nil
}

// scanBound is how long a call keeps scanning to fill a page before it returns a short one.
const scanBound = 2 * time.Second

// historyCluster validates the options and returns the cluster to read from. For a company account,
// it also fills in the default currency.
func (c *Client) historyCluster(a Account, o *HistoryOptions) (*shard.Cluster, error) {
	s, ok := c.routes.Shard(shard.Account(a))
	if shard.Account(a).OfBank() {
		if ok = c.topology.Cluster(shard.ID(o.Cluster)) != nil; !ok {
			return nil, &Error{Code: CodeUsage, Message: fmt.Sprintf("this bank has no cluster %d: choose a cluster from 1 to %d, or none for the whole bank", o.Cluster, len(c.topology.Clusters))}
		}
		s = shard.ID(o.Cluster)
		o.Currency = cmp.Or(o.Currency, Currency(c.topology.Currency.String()))
	}
	if !ok {
		return nil, c.view.NoAccount(a)
	}
	if o.Server != 0 {
		at, err := c.view.ClusterOf(o.Server)
		if err != nil {
			return nil, err
		}
		if at.Shard != s {
			return nil, &Error{Code: CodeUsage, Message: fmt.Sprintf("server %d belongs to %s, but account %s is on %s", o.Server, at.Shard, a, s)}
		}
	}
	return c.topology.Cluster(s), nil
}
