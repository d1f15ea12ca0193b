package client

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

const reasonCurrencyNeeded Reason = "currency_needed"

// ErrCurrencyNeeded is the usage error for the statement of a company account that has several
// currencies, if HistoryOptions.Currency is empty.
var ErrCurrencyNeeded error = &Error{Code: CodeUsage, Reason: reasonCurrencyNeeded, Message: "the account has a statement in each currency"}

// This file merges the clusters' statements of a company account by commit time.

// shares returns the currency of a company account's statement, and each cluster's own balance of
// the account in that currency. If no currency is given, the account must not have been used in
// several.
func (b Books) shares(ctx context.Context, a Account, given Currency) (Currency, map[shard.ID]string, error) {
	shards := b.c.routes.Shards()
	pages, errs := conn.Gather(ctx, shards, func(ctx context.Context, s shard.ID) (serverapi.Accounts, error) {
		return conn.Query(ctx, b.c.view, s, 0, query.Accounts.With(query.AccountsArgs{Accounts: []shard.Account{shard.Account(a)}}))
	})
	if err := cmp.Or(errs...); err != nil {
		return "", nil, err
	}
	name := b.nameOf(ctx, a)
	if name == "" {
		return "", nil, b.c.view.NoAccount(a)
	}
	balances, inUse := map[string]map[shard.ID]string{}, []string(nil)
	for i, page := range pages {
		for _, share := range page.Accounts {
			if balances[share.Currency] == nil {
				balances[share.Currency] = map[shard.ID]string{}
			}
			balances[share.Currency][shards[i]] = share.Balance
		}
	}
	inUse = slices.Sorted(maps.Keys(balances))
	if len(inUse) > 1 && inUse[0] == "" { // the currency without a name cannot be asked for, so it is the default if it has money
		inUse = inUse[1:]
		if slices.ContainsFunc(slices.Collect(maps.Values(balances[""])), func(balance string) bool { return balance != "0" }) {
			inUse = []string{""}
		}
	}
	switch {
	case given != "":
	case len(inUse) > 1:
		e := badBooks("%s has a statement in each currency: choose one of %s", name, strings.Join(inUse, ", "))
		e.Reason = reasonCurrencyNeeded
		return "", nil, e
	case len(inUse) == 1:
		given = Currency(inUse[0])
	default:
		given = Currency(b.c.topology.Currency.String())
	}
	return given, balances[shard.CurrencyOf(given).String()], nil
}

// describeMerged sets the head of a statement that covers all clusters.
func (b Books) describeMerged(ctx context.Context, out *History, a Account, currency Currency, balance string) {
	out.Name, out.Currency, out.Balance, out.Strong = b.nameOf(ctx, a), string(currency), balance, true
	out.Available, out.Held, out.PendingIn, out.PendingOut = "unlimited", "0", "0", "0"
}

// mergedCursor says where a merged statement continues.
type mergedCursor struct {
	Account      Account
	Currency     Currency
	FromNs, ToNs int64
	Bounded      bool // the caller gave a period
	Provisional  bool
	// Cursors has each cluster's cursor of a page that begins at or before the next line. Clusters that
	// have no more lines are left out, and Ended is the sum of their opening balances.
	Cursors      map[shard.ID]string
	Ended        string
	Passed       *serverapi.LineKey // the last line so far
	Now, Closing string             // balances
}

const mergedPrefix = "M"

// shareReader has the unread lines of a page of one cluster's statement.
type shareReader struct {
	shard shard.ID
	page  *serverapi.Period // nil before the first
}

func (r *shareReader) key() serverapi.LineKey {
	l := &r.page.Lines[0]
	return serverapi.LineKey{CommitNs: cmp.Or(l.CommitNs, l.TimeNs), Row: l.Row, Shard: r.shard}
}

// merged reads a page of the statement of a company account for the whole bank. It has only
// the lines that moved money.
func (b Books) merged(ctx context.Context, a Account, o HistoryOptions) (History, error) {
	out := History{Account: a.String(), Lines: []HistoryLine{}}
	at, err := b.mergedStart(ctx, a, &o)
	if err != nil {
		return out, err
	}
	var readers []*shareReader
	for _, s := range slices.Sorted(maps.Keys(at.Cursors)) {
		readers = append(readers, &shareReader{shard: s})
	}
	for {
		if readers, err = b.refill(ctx, &at, readers, o.Limit); err != nil {
			return out, err
		}
		balance := at.Ended
		for _, r := range readers {
			balance = plus(balance, r.page.Lines[0].Balance)
		}
		at.Closing = cmp.Or(at.Closing, balance)
		if len(readers) == 0 || len(out.Lines) == o.Limit {
			break
		}
		newest := slices.MaxFunc(readers, func(a, b *shareReader) int { return a.key().Compare(b.key()) })
		l := newest.page.Lines[0]
		at.Passed, l.Balance = new(newest.key()), balance
		out.Lines, newest.page.Lines = append(out.Lines, l), newest.page.Lines[1:]
	}
	b.describeMerged(ctx, &out, a, at.Currency, at.Now)
	if len(readers) > 0 {
		out.Next = sealCursor(mergedPrefix, at)
	} else if at.Bounded {
		out.OpeningBalance = at.Ended
	}
	if at.Bounded {
		out.ClosingBalance, out.Provisional = at.Closing, at.Provisional
	}
	return out, nil
}

// mergedStart opens a cursor, or fixes the end of a new statement so that later payments stay out of it.
func (b Books) mergedStart(ctx context.Context, a Account, o *HistoryOptions) (at mergedCursor, err error) {
	if o.Stale || o.Server != 0 {
		return at, badBooks("the statement of %s for the whole bank needs the leaders of all clusters; to read from a replica, choose a cluster from 1 to %d",
			b.c.displayName(ctx, a), len(b.c.topology.Clusters))
	}
	if o.Cursor != "" {
		if err := openCursor(mergedPrefix, o.Cursor, &at); err != nil || at.Account != a || o.Currency != "" && o.Currency != at.Currency {
			return at, badCursor(o.Cursor)
		}
		if !o.From.IsZero() {
			at.FromNs, at.Bounded = conn.UnixNs(o.From), true
		}
		return at, b.requireClusters(ctx, slices.Collect(maps.Keys(at.Cursors)), o.Cursor)
	}
	finalities, errs := conn.Gather(ctx, b.c.routes.Shards(), func(ctx context.Context, s shard.ID) (serverapi.Finality, error) {
		return conn.Query(ctx, b.c.view, s, 0, query.Finality.With(query.AtTime{}))
	})
	if err := cmp.Or(errs...); err != nil {
		return at, err
	}
	at = mergedCursor{Account: a, FromNs: conn.UnixNs(o.From), Bounded: !o.From.IsZero() || !o.To.IsZero(), Cursors: map[shard.ID]string{}, Ended: "0", Now: "0"}
	for _, f := range finalities {
		at.ToNs = max(at.ToNs, f.BookNs+1)
	}
	toNs := int64(math.MaxInt64)
	if !o.To.IsZero() {
		toNs = conn.UnixNs(o.To)
	}
	at.ToNs, at.Provisional = min(at.ToNs, toNs), toNs > max(at.ToNs, time.Now().UnixNano())
	var balances map[shard.ID]string
	at.Currency, balances, err = b.shares(ctx, a, o.Currency)
	for s, balance := range balances {
		at.Cursors[s], at.Now = "", plus(at.Now, balance)
	}
	return at, err
}

// refill reads further pages until every reader has a line, and drops the readers that have reached
// the end.
func (b Books) refill(ctx context.Context, at *mergedCursor, readers []*shareReader, limit int) ([]*shareReader, error) {
	for {
		var empty []*shareReader
		readers = slices.DeleteFunc(readers, func(r *shareReader) bool {
			switch {
			case r.page != nil && len(r.page.Lines) > 0:
				return false
			case r.page != nil && r.page.Next == "":
				at.Ended = plus(at.Ended, r.page.OpeningBalance)
				delete(at.Cursors, r.shard)
				return true
			case r.page != nil:
				at.Cursors[r.shard] = r.page.Next
			}
			empty = append(empty, r)
			return false
		})
		if empty == nil {
			return readers, nil
		}
		pages, errs := conn.Gather(ctx, empty, func(ctx context.Context, r *shareReader) (serverapi.Period, error) {
			page := query.StatementArgs{
				Account: shard.Account(at.Account), Currency: shard.CurrencyOf(at.Currency), Cursor: at.Cursors[r.shard], Limit: uint32(2 * limit),
				Encoding: serverapi.Compact,
			}
			return conn.Query(ctx, b.c.view, r.shard, 0, query.Period.With(query.PeriodArgs{StatementArgs: page, Period: query.Interval{FromNs: at.FromNs, ToNs: at.ToNs}}))
		})
		if err := cmp.Or(errs...); err != nil {
			return nil, err
		}
		for i, r := range empty {
			r.page, at.Provisional = &pages[i], at.Provisional || pages[i].Provisional
			r.page.Lines = slices.DeleteFunc(r.page.Lines, func(l HistoryLine) bool {
				return l.Result != LinePosted && (l.Result != LineOpening || l.Amount == "0")
			})
			for len(r.page.Lines) > 0 && at.Passed != nil && r.key().Compare(*at.Passed) >= 0 {
				r.page.Lines = r.page.Lines[1:]
			}
		}
	}
}
