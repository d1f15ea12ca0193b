package client

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// MaxJournalPage is the most payments of a JournalPage, and its default size.
const MaxJournalPage = 1000

// JournalQuery asks for a page of the journal.
type JournalQuery struct {
	Period
	After string // the Next of the previous page, which remembers the period; "": the first page
	Limit int    // of payments
}

// JournalPage has the payments of a period, in the order in which the bank recorded them. All pages
// together have each payment once, whatever happens while they are read.
type JournalPage struct {
	ReportHead
	Payments []JournalPayment `json:"payments" nullable:"false"`
	Next     string           `json:"next,omitempty" doc:"Pass it as 'after' to get the next page. It is absent on the last page; a short or empty page is not necessarily the last."`
}

// Posting is one side of one part of a payment.
type Posting struct {
	Account  string      `json:"account" doc:"Its name, or else its number. The opening balances of the numbered accounts are one posting to 'numbered'."`
	Type     AccountType `json:"type" enum:"asset,liability,equity,revenue,expense,unclassified" doc:"A customer's account is a liability, unless the chart has it in a group of assets."`
	Amount   string      `json:"amount" doc:"In minor units: positive for a debit, which is the account that pays, and negative for a credit."`
	Currency Currency    `json:"currency,omitempty"`
}

// journalCursor says where each cluster continues. Those that have ended are left out.
type journalCursor struct {
	Moment moment
	Next   map[shard.ID]uint64
}

const journalPrefix = "J"

// Journal returns a page of the journal.
//
// Errors: ErrClosed; *Error: usage, refused for an invalid cursor, unavailable.
func (b Books) Journal(ctx context.Context, q JournalQuery) (JournalPage, error) {
	if q.Limit = cmp.Or(q.Limit, MaxJournalPage); q.Limit < 0 || q.Limit > MaxJournalPage {
		return JournalPage{}, badBooks("journal page size must be 1 to %d payments, got %d", MaxJournalPage, q.Limit)
	}
	return withCurrentTable(b.c, func(c *Client) (JournalPage, error) { return c.Books().journal(ctx, q) })
}

func (b Books) journal(ctx context.Context, q JournalQuery) (JournalPage, error) {
	at, err := b.journalStart(ctx, q)
	if err != nil {
		return JournalPage{}, err
	}
	var lines []*serverapi.Payment
	for began := time.Now(); len(at.Next) > 0 && len(lines) < q.Limit && time.Since(began) < scanBound; {
		more, err := b.journalRound(ctx, &at, q.Limit-len(lines))
		if err != nil {
			return JournalPage{}, err
		}
		lines = append(lines, more...)
	}
	page := JournalPage{ReportHead: at.Moment.Head}
	if len(at.Next) > 0 {
		page.Next = sealCursor(journalPrefix, at)
	}
	page.Payments, err = b.journalPayments(ctx, lines, at.Moment.chart)
	return page, err
}

func (b Books) journalStart(ctx context.Context, q JournalQuery) (at journalCursor, err error) {
	if q.After == "" {
		at.Moment, err = b.finalizePeriod(ctx, q.Period)
		at.Next = map[shard.ID]uint64{}
		for s := range at.Moment.Rows {
			at.Next[s] = 0
		}
		return at, err
	}
	if err := openCursor(journalPrefix, q.After, &at); err != nil {
		return at, err
	}
	if err := b.requireClusters(ctx, slices.Collect(maps.Keys(at.Next)), q.After); err != nil {
		return at, err
	}
	if err := b.resume(ctx, &at.Moment, q.Period, q.After); err != nil {
		return at, err
	}
	first, err := b.askChart(ctx, b.c.routes.First(), 0)
	if err != nil {
		return at, err
	}
	at.Moment.chart = first.ForReport(&at.Moment.Span, b.c.topology.BankAccounts)
	return at, nil
}

// requireClusters refuses a cursor that names a cluster which the bank does not have.
func (b Books) requireClusters(ctx context.Context, shards []shard.ID, cursor string) error {
	if slices.ContainsFunc(shards, func(s shard.ID) bool { return b.c.routes.Position(s) < 0 }) {
		b.c.view.Refresh(ctx) // the cursor may be from a newer table
		return badCursor(cursor)
	}
	return nil
}

// journalRound asks each cluster for a page, and returns up to limit lines that no unread line precedes.
func (b Books) journalRound(ctx context.Context, at *journalCursor, limit int) (lines []*serverapi.Payment, err error) {
	shards := slices.Sorted(maps.Keys(at.Next))
	pages, errs := conn.Gather(ctx, shards, func(ctx context.Context, s shard.ID) (serverapi.JournalPage, error) {
		q := &serverapi.ReportQuery{Span: at.Moment.Span, Row: at.Next[s], End: at.Moment.Rows[s], Limit: limit}
		return askReport(ctx, b.c, s, query.Journal, q)
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	nextNs := func(p *serverapi.JournalPage) int64 {
		switch {
		case len(p.Lines) > 0:
			return p.Lines[0].TimeNs
		case p.Next != 0:
			return p.NextNs
		}
		return math.MaxInt64
	}
	for len(lines) < limit {
		first := &pages[0]
		for i := range pages {
			if nextNs(&pages[i]) < nextNs(first) {
				first = &pages[i]
			}
		}
		if len(first.Lines) == 0 {
			break
		}
		lines, first.Lines = append(lines, &first.Lines[0].Payment), first.Lines[1:]
	}
	for i, s := range shards {
		if p := &pages[i]; len(p.Lines) > 0 {
			at.Next[s] = p.Lines[0].Row
		} else if p.Next != 0 {
			at.Next[s] = p.Next
		} else {
			delete(at.Next, s)
		}
	}
	return lines, nil
}

// journalPayments gives lines their texts, and their accounts' names and types.
func (b Books) journalPayments(ctx context.Context, lines []*serverapi.Payment, chart *ledger.Chart) ([]JournalPayment, error) {
	if err := b.c.completeTexts(ctx, lines); err != nil {
		return nil, err
	}
	var accounts []Account
	for i := range lines {
		for _, p := range lines[i].Parts {
			accounts = append(accounts, p.From, p.To)
		}
	}
	names, err := b.c.requireNames(ctx, accounts)
	if err != nil {
		return nil, err
	}
	posting := func(a Account, amount string, currency Currency) Posting {
		if own := chart.Account(shard.Account(a)); own != nil {
			return Posting{own.Name, AccountType(own.Type.String()), amount, currency}
		}
		isAsset := a.Opened() && chart.Groups.Of(names[a]).Asset // no pattern matches an account without a name
		return Posting{names[a], customerType(isAsset), amount, currency}
	}
	names[0] = shard.GroupNumbered
	payments := make([]JournalPayment, len(lines))
	for i, l := range lines {
		var postings []Posting
		for _, part := range l.Parts {
			postings = append(postings, posting(part.From, part.Amount.String(), part.Currency), posting(part.To, "-"+part.Amount.String(), part.Currency))
		}
		payments[i] = journalPaymentOf(l, postings)
	}
	return payments, nil
}
