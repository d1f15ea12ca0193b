package client

import (
	"cmp"
	"context"
	"math/big"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// retainedEarnings names the line for revenue minus expenses.
const retainedEarnings = "retained earnings"

// finalizePeriodInYear is finalizePeriod for a query that may have a YearStart. yearFrom is the
// first day of the financial year in which the period begins, or 0 without one.
func (b Books) finalizePeriodInYear(ctx context.Context, q ReportQuery) (m moment, yearFrom ledger.Day, err error) {
	start, err := time.Parse(time.DateOnly, "2001-"+q.YearStart) // not a leap year
	if err != nil && q.YearStart != "" {
		return m, 0, badBooks("invalid start of the financial year %.100q: must be a month and a day that every year has, such as 04-01 for 1 April", q.YearStart)
	}
	m, err = b.finalizePeriod(ctx, q.Period)
	if err != nil || q.YearStart == "" {
		return m, 0, err
	}
	day := time.Unix(0, int64(cmp.Or(m.Span.From, m.Span.To))*ledger.DayNs).UTC()
	start = start.AddDate(day.Year()-start.Year(), 0, 0)
	if start.After(day) {
		start = start.AddDate(-1, 0, 0)
	}
	yearFrom = ledger.Calendar{}.DayOf(start.UnixNano())
	m.Span.From = cmp.Or(m.Span.From, yearFrom)
	m.Head.From = dateOf(m.Span.From)
	return m, yearFrom, nil
}

// retainEarnings moves the revenue and expenses of earlier years to equity, as closing entries would.
// year has the sums from the start of the financial year to the draft's last day.
func (d *trialDraft) retainEarnings(year map[serverapi.TrialKey]*serverapi.TrialSum) {
	retained := map[shard.Currency]*big.Int{}
	for key, s := range d.sums {
		a := d.chart.Account(key.Account)
		if a == nil || a.Type != ledger.TypeRevenue && a.Type != ledger.TypeExpense || year[key] == nil {
			continue
		}
		earlier := year[key].Opening
		sum := cmp.Or(retained[key.Currency], new(big.Int))
		retained[key.Currency] = sum.Add(sum, earlier)
		s.Opening.Sub(s.Opening, earlier)
	}
	for currency, balance := range retained {
		d.addBalance(TrialLine{Name: retainedEarnings, Kind: LineEarnings, Type: Equity, Currency: Currency(currency.String())}, balance)
	}
}
