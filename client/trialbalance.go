package client

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"sync"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// ReportQuery asks for a trial balance, an income statement or a balance sheet.
type ReportQuery struct {
	Period
	// Groups are patterns for the names of customers' accounts, in which * stands for any characters. An
	// account is in the first one that matches, or else in the group "other". Without patterns, accounts
	// are in the chart's groups, or else grouped by what follows their owner: ana:wallet is in *:wallet.
	// Accounts without a name are always in the group "numbered". Patterns never change an account's
	// type, so one that matches both assets and liabilities has a line for each.
	Groups []string
	// YearStart is the month and day on which financial years begin, such as 04-01. If it is set,
	// revenue and expenses from before the financial year in which the period begins count as
	// retained earnings. From then defaults to the start of the financial year in which the period
	// ends.
	YearStart string
	// Subtotals adds a line such as @expense:* after the company accounts of one type whose names
	// begin with the same segments.
	Subtotals bool
	// Progress, if not nil, is told how many rows of history the clusters have added up so far. Calls
	// come from other goroutines, one at a time. The count starts again if a cluster is split meanwhile.
	Progress func(done, of uint64) `json:"-"`
}

// Kinds of the lines of a report.
const (
	LineCompany   = "company"    // a company account
	LineGroup     = "group"      // customers' accounts together
	LineCustomer  = "customer"   // one customer's account, in Books.GroupAccounts
	LineInTransit = "in_transit" // transfers from below format level 2, posted by only some clusters
	LineSubtotal  = "subtotal"   // repeats the amounts of the company accounts before it
	LineOverdrawn = "overdrawn"  // a group's negative balances, in a gross balance sheet
	LineOverpaid  = "overpaid"   // the positive balances in a group of assets, in a gross balance sheet
)

// TrialBalance has every account's movements in a period, and its balances before and after.
type TrialBalance struct {
	ReportHead
	Currencies []TrialCurrency `json:"currencies" nullable:"false"`
	YearFrom   string          `json:"year_from,omitempty" doc:"With year_start, the first day of the financial year. Earlier revenue and expenses are in the retained earnings."`
}

// TrialCurrency is the trial balance of one currency.
type TrialCurrency struct {
	Currency Currency    `json:"currency,omitempty"`
	Lines    []TrialLine `json:"lines" nullable:"false" doc:"By type and name. An account without a balance or a movement has no line."`
	Total    TrialSums   `json:"total" doc:"Each debit column equals its credit column."`
}

// TrialLine is an account, or a group of them.
type TrialLine struct {
	Name     string      `json:"name"`
	Kind     string      `json:"kind" enum:"company,group,customer,in_transit,earnings,subtotal"`
	Type     AccountType `json:"type" enum:"asset,liability,equity,revenue,expense,unclassified" doc:"Customers' accounts are liabilities, unless the chart has them in a group of assets."`
	Currency Currency    `json:"currency,omitempty"`
	TrialSums
}

// TrialSums are amounts in minor units, none of them negative. A payment debits the account that pays,
// and credits the one that is paid. A balance is in either its debit or its credit column.
type TrialSums struct {
	OpeningDebit  string `json:"opening_debit"`
	OpeningCredit string `json:"opening_credit"`
	Debits        string `json:"debits" doc:"The sum of the parts that the account paid in the period. Parts are not netted."`
	Credits       string `json:"credits" doc:"The sum of the parts that it received."`
	ClosingDebit  string `json:"closing_debit"`
	ClosingCredit string `json:"closing_credit"`
}

// TrialBalance returns the trial balance of a period. The servers add up any history for which they
// have no sums, while payments continue, and store the sums for later reports with the same Groups.
// The same period and KnownAt always give the same amounts.
//
// Errors: ErrClosed; *Error: usage, unavailable; a violation if debits and credits differ.
func (b Books) TrialBalance(ctx context.Context, q ReportQuery) (TrialBalance, error) {
	return b.trialBalance(ctx, q, true)
}

func (b Books) trialBalance(ctx context.Context, q ReportQuery, withChartGroups bool) (TrialBalance, error) {
	return withCurrentTable(b.c, func(c *Client) (TrialBalance, error) {
		d, err := c.Books().draft(ctx, q, withChartGroups)
		if err != nil {
			return TrialBalance{}, err
		}
		return d.report()
	})
}

// trialDraft is a trial balance whose sums can still be rearranged.
type trialDraft struct {
	moment
	query    ReportQuery
	sums     map[serverapi.TrialKey]*serverapi.TrialSum
	extra    []TrialLine // with what was taken out of sums
	yearFrom ledger.Day  // 0 without a YearStart
}

// draft finalizes a query's period and reads its sums.
func (b Books) draft(ctx context.Context, q ReportQuery, withChartGroups bool) (*trialDraft, error) {
	if err := shard.Grouping(q.Groups).Check(); err != nil {
		return nil, badBooks("%v", err)
	}
	m, yearFrom, err := b.finalizePeriodInYear(ctx, q)
	if err != nil {
		return nil, err
	}
	if !withChartGroups {
		m.chart.Groups = nil
	}
	d := &trialDraft{moment: m, query: q, yearFrom: yearFrom}
	d.sums, err = b.readSums(ctx, m, q)
	if err != nil || yearFrom == 0 {
		return d, err
	}
	year := d.sums
	if m.Span.From != yearFrom {
		m.Span.From = yearFrom
		q.Progress = nil // the first pass has stored the sums
		if year, err = b.readSums(ctx, m, q); err != nil {
			return nil, err
		}
	}
	d.retainEarnings(year)
	return d, nil
}

// readSums adds up a period on all clusters.
func (b Books) readSums(ctx context.Context, m moment, q ReportQuery) (map[serverapi.TrialKey]*serverapi.TrialSum, error) {
	sums := trialSums{lines: map[serverapi.TrialKey]*serverapi.TrialSum{}}
	sums.progress.report = q.Progress
	for _, s := range b.c.routes.Shards() {
		sums.progress.total += m.Rows[s]
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	conn.Gather(ctx, b.c.routes.Shards(), func(ctx context.Context, s shard.ID) (none struct{}, _ error) {
		if err := sums.read(ctx, b.c, s, serverapi.ReportQuery{Span: m.Span, End: m.Rows[s], Patterns: q.Groups, ChartGroups: m.chart.Groups}); err != nil {
			sums.failed.Do(func() { sums.err = err })
			fail(err) // the other clusters need not go on
		}
		return none, nil
	})
	return sums.lines, sums.err
}

// trialSums adds up the pages of all clusters.
type trialSums struct {
	mu sync.Mutex
	// guarded by mu
	lines  map[serverapi.TrialKey]*serverapi.TrialSum
	groups int

	progress reportProgress

	failed sync.Once
	err    error // the first
}

// read adds all pages of one cluster.
func (t *trialSums) read(ctx context.Context, c *Client, s shard.ID, q serverapi.ReportQuery) error {
	for {
		page, err := askReport(ctx, c, s, query.TrialBalance, &q)
		switch {
		case err != nil:
			return err
		case page.TooManyGroups || t.add(page.Sums) > serverapi.MaxGroups:
			return badBooks("the customers' accounts fall into more than %d groups: give patterns for the groups, for example *:wallet, or * for all. "+
				"To store a pattern for all periods that are not closed yet: raftbank books set-group PATTERN --type TYPE", serverapi.MaxGroups)
		case page.Next == 0:
			t.progress.add(q.End - q.Row)
			return nil
		}
		t.progress.add(page.Next - q.Row)
		q.Row = page.Next
	}
}

// add adds sums, and returns the number of groups so far.
func (t *trialSums) add(sums []serverapi.TrialSum) int {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range sums {
		if l := t.lines[s.TrialKey]; l != nil {
			l.Opening.Add(l.Opening, s.Opening)
			l.Debits.Add(l.Debits, s.Debits)
			l.Credits.Add(l.Credits, s.Credits)
			continue
		}
		t.lines[s.TrialKey] = &s
		if s.Group != "" {
			t.groups++
		}
	}
	return t.groups
}

func (d *trialDraft) report() (TrialBalance, error) {
	byCurrency := map[Currency][]TrialLine{}
	for _, l := range d.extra {
		byCurrency[l.Currency] = append(byCurrency[l.Currency], l)
	}
	for _, s := range d.sums {
		if l, ok := trialLineOf(s, d.chart); ok {
			byCurrency[l.Currency] = append(byCurrency[l.Currency], l)
		}
	}
	out := TrialBalance{ReportHead: d.Head, Currencies: []TrialCurrency{}, YearFrom: dateOf(d.yearFrom)}
	for _, currency := range slices.Sorted(maps.Keys(byCurrency)) {
		c := TrialCurrency{Currency: currency, Lines: byCurrency[currency]}
		slices.SortFunc(c.Lines, compareLines)
		for i := range c.Lines {
			c.Total.add(&c.Lines[i].TrialSums)
		}
		if s := &c.Total; s.OpeningDebit != s.OpeningCredit || s.Debits != s.Credits || s.ClosingDebit != s.ClosingCredit {
			return TrialBalance{}, &Error{Code: CodeViolation, Phase: "read", Hint: "do not change any data directory; compare the replicas: raftbank check conservation",
				Message: fmt.Sprintf("the trial balance in %q does not add up: its totals are %+v", currency, *s)}
		}
		if d.query.Subtotals {
			c.Lines = withSubtotals(c.Lines)
		}
		out.Currencies = append(out.Currencies, c)
	}
	return out, nil
}

// addBalance adds an extra line without movements, unless its debits minus credits are zero.
func (d *trialDraft) addBalance(l TrialLine, balance *big.Int) {
	if sums, ok := trialSumsOf(balance, new(big.Int), new(big.Int)); ok {
		l.TrialSums = sums
		d.extra = append(d.extra, l)
	}
}

// typeOrder is the order of the types in reports.
var typeOrder = []AccountType{Asset, Liability, Equity, Revenue, Expense, Unclassified}

func compareLines(a, b TrialLine) int {
	return cmp.Or(slices.Index(typeOrder, a.Type)-slices.Index(typeOrder, b.Type), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
}

// trialLineOf returns the line of some sums. ok is false if they are all zero.
func trialLineOf(s *serverapi.TrialSum, c *ledger.Chart) (l TrialLine, ok bool) {
	l = TrialLine{Name: s.Group, Kind: LineGroup, Type: customerType(s.Asset), Currency: Currency(s.Currency.String())}
	switch own := c.Account(s.Account); {
	case own != nil:
		l.Name, l.Kind, l.Type = own.Name, LineCompany, AccountType(own.Type.String())
	case s.Group == "":
		// Each transfer in transit adds to both the debits and the credits, so only their
		// difference is meaningful.
		l.Name, l.Kind = "in transit", LineInTransit
		s.Debits, s.Credits = bySign(s.Debits.Sub(s.Debits, s.Credits))
	}
	l.TrialSums, ok = trialSumsOf(s.Opening, s.Debits, s.Credits)
	return l, ok
}

// trialSumsOf returns the columns of an account whose opening is debits minus credits. ok is false if
// they are all zero.
func trialSumsOf(opening, debits, credits *big.Int) (s TrialSums, ok bool) {
	closing := new(big.Int).Add(opening, debits)
	openingDebit, openingCredit := bySign(opening)
	closingDebit, closingCredit := bySign(closing.Sub(closing, credits))
	s = TrialSums{openingDebit.String(), openingCredit.String(), debits.String(), credits.String(), closingDebit.String(), closingCredit.String()}
	return s, opening.Sign() != 0 || debits.Sign() != 0 || credits.Sign() != 0
}

// bySign returns the magnitude of a number as the first result if it is positive, and else as the second.
func bySign(n *big.Int) (positive, negative *big.Int) {
	if n.Sign() < 0 {
		return new(big.Int), new(big.Int).Neg(n)
	}
	return n, new(big.Int)
}

func (s *TrialSums) add(o *TrialSums) {
	*s = TrialSums{
		plus(s.OpeningDebit, o.OpeningDebit), plus(s.OpeningCredit, o.OpeningCredit), plus(s.Debits, o.Debits), plus(s.Credits, o.Credits),
		plus(s.ClosingDebit, o.ClosingDebit), plus(s.ClosingCredit, o.ClosingCredit),
	}
}

// bigOf reads a whole number. An empty text is zero.
func bigOf(text string) *big.Int {
	if n, ok := new(big.Int).SetString(text, 10); ok {
		return n
	}
	return new(big.Int)
}

func plus(a, b string) string  { return new(big.Int).Add(bigOf(a), bigOf(b)).String() }
func minus(a, b string) string { return new(big.Int).Sub(bigOf(a), bigOf(b)).String() }
