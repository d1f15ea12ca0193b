package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/skip"
)

// TestSplitsChangeNoAnswer compares a bank that splits three times with one that never does. The
// splits happen in the middle of calls, while transfers are prepared and lists are being read.
func TestSplitsChangeNoAnswer(t *testing.T) {
	skip.Slow(t)
	for seed, parents := range [][]shard.ID{{1, 3, 2}, {1, 1, 3}} {
		if seed > 0 && testing.Short() {
			break
		}
		t.Run(fmt.Sprint("parents ", parents), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { compareWithSplits(newTwins(t, uint64(seed)), parents) })
		})
	}
}

func compareWithSplits(w *twins, parents []shard.ID) {
	lists := []*list{w.list("running events", 3, runningEvents)}
	run := func(steps int) {
		for range steps {
			w.step()
			for _, l := range lists {
				l.step()
			}
		}
	}
	for range 8 {
		w.openAccount()
	}

	// Each split happens while lists are being read and transfers are under way.
	var closed []func()
	for i, parent := range parents {
		run(40)
		closed = append(closed, w.closeBooks())
		lists = append(lists, w.beginLists()...)
		for range 4 {
			w.tick()
			w.begin()
		}
		w.finish()
		w.grown.splitAfter(1+w.random.IntN(30), parent, i != 1)
	}

	// Afterwards, the bank that has split answers like its twin.
	run(40)
	w.closeBooks()
	for _, compare := range closed {
		compare()
	}
	w.compareAnswers()
	for _, l := range lists {
		l.compare()
	}
	require.Equal(w.t, 2+len(parents), len(w.grown.c.latest().topology.Clusters))

	// No cluster has erased text, and no metadata was lost.
	text := w.grown.storedText()
	for _, word := range w.erased {
		require.NotContains(w.t, text, word)
	}
	for _, word := range w.metadata {
		require.Contains(w.t, text, word)
	}
}

// pager reads one page of a list. An item may have the form "GROUP|TEXT", in which case its order
// is defined only relative to the other items of its group.
type pager func(ctx context.Context, c *Client, cursor string) (items []string, next string)

// list is a list that is being read from both banks.
type list struct {
	w    *twins
	name string
	read pager
	// every is the number of steps between two page reads. steps counts the steps.
	every, steps int
	items        map[*Client][]string
	cursors      map[*Client]string
}

// list reads the first page of a list.
func (w *twins) list(name string, every int, read pager) *list {
	l := &list{w: w, name: name, read: read, every: every, items: map[*Client][]string{}, cursors: map[*Client]string{}}
	w.both(func(b *indexedBank) { l.readPage(b.c) })
	return l
}

// readPage reports whether it has made progress.
func (l *list) readPage(c *Client) bool {
	cursor, begun := l.cursors[c]
	if begun && cursor == "" {
		return false
	}
	items, next := l.read(l.w.t.Context(), c, cursor)
	l.items[c], l.cursors[c] = append(l.items[c], items...), next
	return next != cursor
}

func (l *list) step() {
	if l.steps++; l.steps%l.every == 0 {
		l.w.both(func(b *indexedBank) { l.readPage(b.c) })
	}
}

// compare reads the rest of the list from both banks, and returns it as JSON.
func (l *list) compare() string {
	l.w.t.Helper()
	return l.w.same(l.name, func(c *Client) any {
		for l.readPage(c) {
		}
		group := func(item string) string { return item[:strings.Index(item, "|")+1] }
		slices.SortStableFunc(l.items[c], func(a, b string) int { return strings.Compare(group(a), group(b)) })
		return l.items[c]
	})
}

// runningEvents takes a few events at a time. It leaves out text, which may be erased meanwhile.
func runningEvents(ctx context.Context, c *Client, after string) (items []string, next string) {
	page := must(c.EventsOf(ctx, EventQuery{After: after, Types: EventTypes()}))
	if len(page.Events) > 2 {
		page.Events, page.Next = page.Events[:2], page.Events[1].After
	}
	for _, e := range page.Events {
		e.Note = Note{}
		if e.HoldInfo != nil {
			e.HoldInfo.Text = ""
		}
		items = append(items, eventItem(e))
	}
	return items, page.Next
}

// eventItem formats an event as a pager item, without the fields that say where it is stored. The
// events of one account and its holds form one ordered group.
func eventItem(e Event) string {
	group := e.ID.String()
	if e.HoldInfo != nil {
		e.HoldInfo.Row, group = 0, e.HoldInfo.From
	} else if e.Account != nil {
		group = e.Account.Account.String()
	}
	e.EventID, e.After, e.Cluster = "", "", ""
	return group + "|" + asJSON(e)
}

func searchPager(q SearchQuery) pager {
	return func(ctx context.Context, c *Client, cursor string) (items []string, next string) {
		q := q
		q.Cursor = cursor
		page := must(c.Search(ctx, q))
		for _, t := range page.Transfers {
			items = append(items, asJSON(t))
		}
		return slices.Concat(items, page.Silent, page.Behind), page.Next
	}
}

// statementPager lists the posted lines of a period. A transfer between two sides of a split also has
// lines for its votes.
func statementPager(a Account, limit int, withText bool) pager {
	return func(ctx context.Context, c *Client, cursor string) (items []string, next string) {
		page := must(c.History(ctx, a, HistoryOptions{From: time.Unix(1, 0), Limit: limit, Cursor: cursor}))
		for _, l := range page.Lines {
			if !withText {
				l.Text = ""
			}
			if l.Result == LinePosted || l.Result == LineOpening {
				items = append(items, asJSON([]any{l.ID, l.Counterparty, l.Amount, l.Parts, l.Text, l.RefundOf, l.Hold, l.Balance, l.CommitNs}))
			}
		}
		return items, page.Next
	}
}

func closingPager(epoch uint32, limit int) pager {
	return func(ctx context.Context, c *Client, cursor string) (items []string, next string) {
		accounts, next, err := c.balances().ClosingPage(ctx, epoch, cursor, limit)
		for _, a := range must(accounts, err) {
			items = append(items, a.Account+"|"+a.Name+" "+a.Balance)
		}
		return items, next
	}
}

// incomingPager lists the holds for account 1 that were placed by a time and stay active.
func incomingPager(until time.Time) pager {
	return func(ctx context.Context, c *Client, cursor string) (items []string, next string) {
		holds, next, err := c.IncomingHolds(ctx, IncomingQuery{Payee: 1, After: cursor, Limit: 1})
		for _, h := range must(holds, err) {
			if h.PlacedNs <= until.UnixNano() && ledger.Amount(must(ParseAmount(h.Amount))).Lo%2 == 0 {
				items = append(items, h.ID)
			}
		}
		return items, next
	}
}

// beginLists begins lists that are read so slowly that several splits happen meanwhile.
func (w *twins) beginLists() []*list {
	var epoch uint32
	w.same("audit", func(c *Client) any {
		audit := must(c.Audit(w.t.Context()))
		epoch = audit.Epoch
		return []any{audit.OK, audit.Epoch, audit.Total}
	})
	return []*list{
		w.list("paged search", 7, searchPager(SearchQuery{Limit: 2})),
		w.list("paged search by account", 20, searchPager(SearchQuery{Account: 10, Limit: 1})),
		w.list("paged statement", 15, statementPager(10, 1, false)),
		w.list("paged closing", 6, closingPager(epoch, 1)),
		w.list("paged incoming holds", 15, incomingPager(w.now)),
	}
}

// closeBooks compares the books at a time that has just passed. The function that it returns checks
// that they have not changed since, not even in their division into clusters.
func (w *twins) closeBooks() (compare func()) {
	ctx := w.t.Context()
	w.drain()
	at := w.now.Add(-time.Nanosecond)
	books := func() string {
		return asJSON(must(w.grown.c.AuditAt(ctx, at, AuditAtOptions{}))) + w.compareBooks(at)
	}
	first := books()
	return func() {
		require.Equal(w.t, first, books())
	}
}

// compareBooks compares what both banks say about a final time, and returns that as JSON.
func (w *twins) compareBooks(at time.Time) string {
	return w.same("past audit", func(c *Client) any {
		audit := must(c.AuditAt(w.t.Context(), at, AuditAtOptions{}))
		return []any{audit.OK, audit.Accounts, audit.Totals, audit.InTransit}
	}) + w.list("past closing", 1, func(ctx context.Context, c *Client, cursor string) (items []string, next string) {
		accounts, next, err := c.ClosingAt(ctx, at, cursor)
		for _, a := range must(accounts, err) {
			items = append(items, asJSON(a))
		}
		return items, next
	}).compare()
}

// compareAnswers asks both banks everything, once no transfer is open.
func (w *twins) compareAnswers() {
	ctx := w.t.Context()
	w.list("events", 1, func(ctx context.Context, c *Client, after string) (items []string, next string) {
		page := must(c.EventsOf(ctx, EventQuery{After: after, Types: EventTypes()}))
		for _, e := range page.Events {
			items = append(items, eventItem(e))
		}
		return items, page.Next
	}).compare()
	for back := time.Minute; back < 3*time.Hour; back += 7 * time.Minute {
		w.compareBooks(w.now.Add(-back))
	}
	for _, a := range w.accounts {
		w.compareAccount(a)
	}
	for _, id := range w.ids {
		w.compareOperation(id)
	}
	w.compareSearches()
	for _, a := range []Account{World, Fees} {
		w.same("company account", func(c *Client) any { return []any{must(c.BankAccount(ctx, a)), postedByID(ctx, c, a)} })
	}
	w.same("list of accounts", func(c *Client) any {
		accounts, _, err := c.Accounts(ctx, AccountQuery{})
		return must(accounts, err)
	})
	w.same("check", func(c *Client) any {
		check := must(c.auditor().CheckConservation(ctx))
		return []any{check.OK, check.Totals, check.Note}
	})
}

func (w *twins) compareAccount(a Account) {
	ctx := w.t.Context()
	w.list(fmt.Sprint("statement of ", a), 1, statementPager(a, 50, true)).compare()
	w.list(fmt.Sprint("search for ", a), 1, searchPager(SearchQuery{Account: a})).compare()
	w.same(fmt.Sprint("account ", a), func(c *Client) any {
		changes, _, noChanges := c.AccountChanges(ctx, a, ChangesQuery{})
		holds, _, noHolds := c.Holds(ctx, a, 0)
		incoming, _, noIncoming := c.IncomingHolds(ctx, IncomingQuery{Payee: a})
		then := must(c.AccountAt(ctx, a, w.now.Add(-2*time.Hour)))
		return []any{must(changes, noChanges), withoutRows(must(holds, noHolds)...), withoutRows(must(incoming, noIncoming)...), then}
	})
}

func withoutRows(holds ...HoldInfo) []HoldInfo {
	for i := range holds {
		holds[i].Row = 0
	}
	return holds
}

func (w *twins) compareOperation(id ID) {
	ctx := w.t.Context()
	w.same("operation "+id.String(), func(c *Client) any {
		record := must(c.GetTransfer(ctx, id))
		record.Kind, record.Shards = "", nil
		refunds, noRefunds := c.Refunds(ctx, RefundQuery{Payment: id})
		hold, noHold := c.FindHold(ctx, id)
		return []any{record, refunds, fmt.Sprint(noRefunds), withoutRows(hold), fmt.Sprint(noHold)}
	})
}

func (w *twins) compareSearches() {
	ctx := w.t.Context()
	queries := []SearchQuery{{Limit: 7}, {Text: "colour1", Limit: 5}}
	for back := 10 * time.Minute; back < 3*time.Hour; back += 13 * time.Minute {
		queries = append(queries, SearchQuery{From: w.now.Add(-back), To: w.now.Add(20*time.Minute - back)})
	}
	for _, word := range w.erased {
		queries = append(queries, SearchQuery{Text: word})
	}
	for _, owner := range append(w.owners, "") {
		queries = append(queries, SearchQuery{Owner: owner}, SearchQuery{Owner: owner, Text: "colour2"})
		w.same("totals of "+owner, func(c *Client) any {
			return must(c.PaymentTotals(ctx, TotalsQuery{To: w.now.Format(time.DateOnly), Interval: ByQuarter, Owner: owner}))
		})
	}
	for _, q := range queries {
		w.list(fmt.Sprintf("search %+v", q), 1, searchPager(q)).compare()
		w.same(fmt.Sprintf("search for holds %+v", q), func(c *Client) any { return withoutRows(must(c.SearchHolds(ctx, q)).Holds...) })
	}
	for _, h := range w.holds {
		w.list("captures of "+h.ID.String(), 1, searchPager(SearchQuery{Hold: h.ID.String()})).compare()
	}
}

// postedByID adds up the posted lines of a company account on all clusters.
func postedByID(ctx context.Context, c *Client, a Account) map[string]int {
	sums := map[string]int{}
	for cluster := range c.latest().topology.Clusters {
		page, err := c.History(ctx, a, HistoryOptions{Cluster: cluster + 1, Limit: MaxHistoryLines})
		if errors.Is(err, ErrRefused) && strings.Contains(err.Error(), "no entries") {
			continue
		}
		for _, l := range must(page, err).Lines {
			if l.Result == LinePosted || l.Result == LineOpening {
				sums[l.ID] += must(strconv.Atoi(l.Amount))
			}
		}
	}
	return sums
}
