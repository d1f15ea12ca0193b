package client

import (
	"cmp"
	"context"
	"errors"
	"math/big"
	"slices"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// This file reads one account by effective date. The history is ordered by commit, not by effective
// date, so for each page a server must consider all of the account's rows since the start of the
// period. The leaders cache the order and the sums of those rows (view.StatementCache), so a cursor
// needs only the last line and the balance.

// datedAccount is what all clusters' pages say about an account in a span.
type datedAccount struct {
	head            *serverapi.History // nil if no cluster has the account
	now             big.Int            // its present balance
	later           big.Int
	debits, credits big.Int
	lines           []serverapi.DatedLine
}

func (d *datedAccount) closing() *big.Int { return new(big.Int).Sub(&d.now, &d.later) }

func (d *datedAccount) opening() *big.Int {
	n := d.closing()
	return n.Add(n.Sub(n, &d.credits), &d.debits)
}

func (d *datedAccount) add(p *serverapi.DatedPage, limit int) {
	if p.Head != nil {
		d.head = p.Head
		d.now.Add(&d.now, bigOf(p.Head.Balance))
	}
	d.later.Add(&d.later, p.Later)
	d.debits.Add(&d.debits, p.Debits)
	d.credits.Add(&d.credits, p.Credits)
	d.lines = append(d.lines, p.Lines...)
	slices.SortFunc(d.lines, func(a, b serverapi.DatedLine) int { return b.Key.Compare(a.Key) })
	d.lines = d.lines[:min(len(d.lines), limit)]
}

// dated reads an account from the clusters that have it. currency matters only for a company
// account.
func (b Books) dated(ctx context.Context, a Account, currency Currency, q serverapi.ReportQuery) (*datedAccount, error) {
	shards := b.c.routes.Shards()
	if home, ok := b.c.routes.Shard(shard.Account(a)); ok {
		shards = []shard.ID{home}
	} else if !a.OfBank() {
		return nil, b.c.view.NoAccount(a)
	}
	pages, errs := conn.Gather(ctx, shards, func(ctx context.Context, s shard.ID) (pages []serverapi.DatedPage, _ error) {
		for q := q; ; {
			page, err := b.datedPage(ctx, s, q, query.DatedArgs{Account: shard.Account(a), Currency: shard.CurrencyOf(currency)})
			pages, q.Row = append(pages, page), page.Next
			if err != nil || page.Next == 0 {
				return pages, err
			}
		}
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	d := &datedAccount{}
	for _, page := range slices.Concat(pages...) {
		d.add(&page, q.Limit)
	}
	if d.head == nil && !a.OfBank() {
		return nil, b.c.view.NoAccount(a)
	}
	return d, nil
}

// datedPage asks a cluster for a page of the account in args, once q.KnownNs is final there.
func (b Books) datedPage(ctx context.Context, s shard.ID, q serverapi.ReportQuery, args query.DatedArgs) (serverapi.DatedPage, error) {
	args.Query = query.Encode(q)
	args.AtNs = q.KnownNs
	args.Encoding = serverapi.Compact
	request := query.Dated.With(args)
	page, err := conn.Query(ctx, b.c.view, s, 0, request)
	if !errors.Is(err, ErrRefused) {
		return page, err
	}
	// A leader refuses a time that is not final after a brief wait.
	if _, err := b.awaitFinal(ctx, []shard.ID{s}, q.KnownNs); err != nil {
		return page, err
	}
	return conn.Query(ctx, b.c.view, s, 0, request)
}

// DatedBalance is an account's balance at the end of a day, with the sign that Client.Balance gives it.
type DatedBalance struct {
	Currency Currency `json:"currency,omitempty"`
	Balance  string   `json:"balance" doc:"In minor units: the payments that the account received, minus those that it made, which count on this day or before."`
}

// Balance returns an account's balance at the end of p.To, by effective date. p.From must be empty.
// A company account has an entry for each currency in which it has ever been used.
//
// Errors: ErrClosed, ErrNoAccount, ErrUnavailable, a usage error.
func (b Books) Balance(ctx context.Context, a Account, p Period) (head ReportHead, balances []DatedBalance, err error) {
	if p.From != "" {
		return head, nil, badBooks("a balance has no first day; give only the last")
	}
	err = b.c.runWithCurrentTable(func(c *Client) error {
		m, err := c.Books().chooseMoment(ctx, p, !a.OfBank())
		if err != nil {
			return err
		}
		currencies := []AccountInfo{{}}
		if a.OfBank() {
			if currencies, err = c.BankAccount(ctx, a); err != nil {
				return err
			}
		}
		head, balances, m.Span.From = m.Head, []DatedBalance{}, m.Span.To
		for _, in := range currencies {
			d, err := c.Books().dated(ctx, a, Currency(in.Currency), serverapi.ReportQuery{Span: m.Span})
			if err != nil {
				return err
			}
			if d.head != nil {
				balances = append(balances, DatedBalance{Currency(d.head.Currency), d.closing().String()})
			}
		}
		return nil
	})
	return head, balances, err
}

// datedCursor says where a statement by effective date continues.
type datedCursor struct {
	Moment   moment
	Account  Account
	Currency Currency
	Below    *serverapi.LineKey
	Balance  *big.Int // after the next line
}

const datedPrefix = "E"

// statement reads a page of a statement by effective date.
func (b Books) statement(ctx context.Context, a Account, o HistoryOptions) (History, error) {
	out := History{Account: a.String(), Lines: []HistoryLine{}}
	at, err := b.statementStart(ctx, a, &o)
	if err != nil {
		return out, err
	}
	for began, more := time.Now(), true; more; {
		limit := min(o.Limit-len(out.Lines), serverapi.MaxReportLines-1)
		d, err := b.dated(ctx, a, at.Currency, serverapi.ReportQuery{Span: at.Moment.Span, Below: at.Below, Limit: limit + 1})
		if err != nil {
			return out, err
		}
		if at.Balance == nil {
			at.Balance = d.closing()
		}
		for _, l := range d.lines[:min(len(d.lines), limit)] {
			l.Line.Balance, at.Below = at.Balance.String(), &l.Key
			at.Balance.Sub(at.Balance, bigOf(l.Line.Amount))
			out.Lines = append(out.Lines, l.Line)
		}
		b.describeDated(ctx, &out, a, at.Currency, d)
		if len(d.lines) <= limit {
			out.OpeningBalance = d.opening().String()
			break
		}
		if more = len(out.Lines) < o.Limit && time.Since(began) < scanBound; !more {
			out.Next = sealCursor(datedPrefix, at)
		}
	}
	return out, nil
}

func (b Books) statementStart(ctx context.Context, a Account, o *HistoryOptions) (at datedCursor, err error) {
	if !o.From.IsZero() || !o.To.IsZero() {
		return at, badBooks("a statement goes either by commit time or by effective date; give only one period")
	}
	if o.Stale || o.Server != 0 || o.Cluster != 0 {
		return at, badBooks("a statement by effective date is read from the leaders of all clusters, so it cannot be stale or of one server or cluster")
	}
	if o.Cursor != "" {
		if err := openCursor(datedPrefix, o.Cursor, &at); err != nil || at.Account != a || o.Currency != "" && a.OfBank() && o.Currency != at.Currency {
			return at, badCursor(o.Cursor)
		}
		return at, b.resume(ctx, &at.Moment, o.Effective, o.Cursor)
	}
	at.Account = a
	if a.OfBank() {
		if at.Currency, _, err = b.shares(ctx, a, o.Currency); err != nil {
			return at, err
		}
	}
	at.Moment, err = b.chooseMoment(ctx, o.Effective, !a.OfBank())
	at.Moment.Rows = nil // not needed, and it would lengthen the cursor
	return at, err
}

// describeDated fills in every field of a statement except its lines and its cursor.
func (b Books) describeDated(ctx context.Context, out *History, a Account, currency Currency, d *datedAccount) {
	h := d.head
	if a.OfBank() {
		b.describeMerged(ctx, out, a, currency, d.now.String())
	} else {
		out.Shard, out.Cluster, out.Freshness, out.Name, out.Currency = h.Shard, h.Cluster, h.Freshness, h.Name, h.Currency
		out.Balance, out.Available, out.Held, out.PendingIn, out.PendingOut = h.Balance, h.Available, h.Held, h.PendingIn, h.PendingOut
	}
	out.ClosingBalance = d.closing().String()
}
