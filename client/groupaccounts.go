package client

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// GroupQuery asks for the accounts behind a group's line of a trial balance.
type GroupQuery struct {
	ReportQuery        // of that trial balance
	Group       string // the line's name or, without Groups, a pattern
	After       string // the Next of the previous page; "": the first page
	Limit       int    // how many accounts to examine, at most MaxGroupPage; 0 means MaxGroupPage
	Overdrawn   bool   // list only the accounts whose closing balance is a debit
}

// MaxGroupPage is the most accounts of a GroupPage.
const MaxGroupPage = 256

// GroupPage has lines of single accounts, in the order of their names or numbers.
type GroupPage struct {
	ReportHead
	Lines []TrialLine `json:"lines" nullable:"false" doc:"An account without a balance or a movement has no line."`
	Next  string      `json:"next,omitempty" doc:"Pass it as 'after' to get the next page. It is absent on the last page; a short or empty page is not necessarily the last."`
}

// groupCursor says where the list of a group's accounts continues.
type groupCursor struct {
	Moment moment
	Groups []string
	Group  string
	After  string // a name or number

	Overdrawn bool              `json:",omitempty"`
	Chart     shard.ChartGroups `json:",omitempty"` // of the report
}

const groupPrefix = "G"

// GroupAccounts returns a page of the accounts in a group, in all currencies, with the columns of a trial
// balance. The lines of all pages add up to the group's line.
//
// Without q.Groups, a name that is neither a group of the chart nor a default group is its own pattern.
// For example, *:principal lists ana:loan-1:principal, unless an account such as ben:principal makes
// it a default group.
//
// Errors: ErrClosed; *Error: usage, refused for an invalid cursor, unavailable.
func (b Books) GroupAccounts(ctx context.Context, q GroupQuery) (GroupPage, error) {
	if err := shard.Grouping(q.Groups).Check(); err != nil {
		return GroupPage{}, badBooks("%v", err)
	}
	if q.Limit = cmp.Or(q.Limit, MaxGroupPage); q.Limit < 0 || q.Limit > MaxGroupPage {
		return GroupPage{}, badBooks("group page size must be 1 to %d accounts, got %d", MaxGroupPage, q.Limit)
	}
	return withCurrentTable(b.c, func(c *Client) (GroupPage, error) { return c.Books().groupAccounts(ctx, q) })
}

func (b Books) groupAccounts(ctx context.Context, q GroupQuery) (page GroupPage, err error) {
	at, err := b.groupStart(ctx, q)
	if err != nil {
		return page, err
	}
	at.Overdrawn = at.Overdrawn || q.Overdrawn
	names, err := b.namesOfPage(ctx, &at, q.Limit+1)
	if err != nil {
		return page, err
	}
	page = GroupPage{ReportHead: at.Moment.Head, Lines: []TrialLine{}}
	if len(names) > q.Limit {
		names, at.After = names[:q.Limit], names[q.Limit-1]
		page.Next = sealCursor(groupPrefix, at)
	}
	accounts, err := b.c.FindAll(ctx, names...)
	if err != nil {
		return page, err
	}
	const atOnce = 16 // well below what a server queues for one caller
	for some := range slices.Chunk(accounts, atOnce) {
		read, errs := conn.Gather(ctx, some, func(ctx context.Context, a Account) (*datedAccount, error) {
			return b.dated(ctx, a, "", serverapi.ReportQuery{Span: at.Moment.Span})
		})
		if err := cmp.Or(errs...); err != nil {
			return page, err
		}
		for _, d := range read {
			if at.Overdrawn && d.closing().Sign() >= 0 {
				continue
			}
			opening := d.opening()
			if sums, ok := trialSumsOf(opening.Neg(opening), &d.debits, &d.credits); ok {
				t := customerType(at.Chart.Of(d.head.Name).Asset)
				page.Lines = append(page.Lines, TrialLine{cmp.Or(d.head.Name, d.head.Account), LineCustomer, t, Currency(d.head.Currency), sums})
			}
		}
	}
	return page, nil
}

func (b Books) groupStart(ctx context.Context, q GroupQuery) (at groupCursor, err error) {
	if q.After != "" {
		if err := openCursor(groupPrefix, q.After, &at); err != nil || q.Group != "" && q.Group != at.Group || len(q.Groups) > 0 && !slices.Equal(q.Groups, at.Groups) {
			return at, badCursor(q.After)
		}
		return at, b.resume(ctx, &at.Moment, q.Period, q.After)
	}
	at = groupCursor{Groups: q.Groups, Group: q.Group}
	if at.Moment, _, err = b.finalizePeriodInYear(ctx, q.ReportQuery); err != nil {
		return at, err
	}
	at.Moment.Rows = nil
	at.Chart = at.Moment.chart.Groups
	if !shard.Grouping(at.Groups).Has(at.Group) && !at.inChart() && !at.useOwnPattern() {
		return at, badBooks("%.100q is not a group of this report: use the name of a group's line, such as *:wallet, with the same patterns", q.Group)
	}
	return at, nil
}

// inChart reports whether the group is one that the chart stores.
func (at *groupCursor) inChart() bool { return len(at.Groups) == 0 && at.Chart.Index(at.Group) >= 0 }

// useOwnPattern makes the group's name the only pattern, and reports whether it could. It never
// replaces the caller's patterns, and takes a name without * for a mistake.
func (at *groupCursor) useOwnPattern() bool {
	own := shard.Grouping{at.Group}
	if len(at.Groups) > 0 || at.inChart() || !strings.Contains(at.Group, "*") || own.Check() != nil {
		return false
	}
	at.Groups = own
	return true
}

// namesOfPage is groupNames, but reads the name of a default group that has no accounts as a pattern.
func (b Books) namesOfPage(ctx context.Context, at *groupCursor, limit int) ([]string, error) {
	names, err := b.groupNames(ctx, at, limit)
	if err == nil && len(names) == 0 && at.After == "" && at.useOwnPattern() {
		return b.groupNames(ctx, at, limit)
	}
	return names, err
}

// groupNames returns the first names or numbers in a group after a cursor.
func (b Books) groupNames(ctx context.Context, at *groupCursor, limit int) (names []string, err error) {
	if at.Group == shard.GroupNumbered {
		after, _ := ParseAccount(at.After) // it is empty on the first page
		for _, a := range b.c.foundingFrom(shard.Account(after) + 1) {
			names = append(names, a.String())
		}
		return names[:min(len(names), limit)], nil
	}
	pages, errs := conn.Gather(ctx, b.c.routes.Shards(), func(ctx context.Context, s shard.ID) (serverapi.GroupPage, error) {
		q := &serverapi.ReportQuery{Patterns: at.Groups, ChartGroups: at.Chart, Group: at.Group, AfterName: at.After, Limit: limit}
		return askReport(ctx, b.c, s, query.Group, q)
	})
	for _, page := range pages {
		names = append(names, page.Names...)
	}
	slices.Sort(names)
	return names[:min(len(names), limit)], cmp.Or(errs...)
}
