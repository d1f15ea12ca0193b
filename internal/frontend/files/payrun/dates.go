package payrun

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

func (p *line) terms() bank.Terms {
	return bank.Terms{EffectiveDate: p.EffectiveDate, Overdraw: p.Overdraw}
}

// resolveTerms converts a line's effective date to the bank's time zone. Invalid terms are an error
// only if no earlier run has sent the line. They are therefore left out of p.transfer, so that the
// line can still be looked up.
func (r *Run) resolveTerms(ctx context.Context, p *line) error {
	terms, invalid, err := r.calendar.Terms(ctx, p.terms(), p.ZonedTime)
	// An earlier run may have sent another date: 0.3.0 ignored the line's time zone, 0.10.0 ignored
	// the header's, and the bank's zone is UTC until it is set.
	if p.ZonedTime != "" {
		at, _ := r.calendar.instant(p.EffectiveDate, p.ZonedTime)
		p.EarlierDates += " " + p.EffectiveDate + " " + at.UTC().Format(time.DateOnly)
	}
	p.writtenDate = p.EffectiveDate
	p.EffectiveDate, p.invalidTerms = terms.EffectiveDate, invalid
	if invalid == nil {
		p.transfer.EffectiveDate, p.transfer.Overdraw = p.EffectiveDate, p.Overdraw
	}
	return err
}

// earlierTerms returns the other terms with which an earlier run may have sent this line: no terms,
// as in releases before 0.3.0, or another reading of its date.
func (p *line) earlierTerms(stored *client.Transfer) (terms []bank.Terms) {
	if p.HasTerms() {
		terms = append(terms, bank.Terms{})
	}
	dates := append(strings.Fields(p.EarlierDates), p.EffectiveDate, "")
	if stored.EffectiveDate != p.transfer.EffectiveDate && slices.Contains(dates, stored.EffectiveDate) {
		terms = append(terms, bank.Terms{EffectiveDate: stored.EffectiveDate, Overdraw: p.Overdraw})
	}
	return terms
}

// dateRange has the earliest and the latest date of the lines that would be booked today.
type dateRange struct {
	first, last         string
	firstLine, lastLine int
}

func (d *dateRange) add(p *line) {
	if p.Date == "" || p.EffectiveDate != "" {
		return
	}
	if d.first == "" || p.Date < d.first {
		d.first, d.firstLine = p.Date, p.Line
	}
	if p.Date > d.last {
		d.last, d.lastLine = p.Date, p.Line
	}
}

// findOtherDay returns a problem if a line would be paid and booked today, although its date is
// another day. The bank and this machine may be on different days, and both count as today.
func (r *Run) findOtherDay(ctx context.Context) (*payfile.Problem, error) {
	d, here := r.plan.ownDates, r.o.Now().Format(time.DateOnly)
	if d.first == "" || r.file.BooksToday || d.first == here && d.last == here {
		return nil, nil
	}
	chart, err := r.calendar.Chart(ctx)
	if err != nil {
		return nil, err
	}
	column := r.file.Columns[slices.IndexFunc(r.file.Columns, func(c payfile.Column) bool { return c.Role == "date" })]
	switch {
	case d.last > max(here, chart.Today):
		return &payfile.Problem{Line: d.lastLine, Text: fmt.Sprintf("%s has the future date %s, but the line would be paid today, %s. "+
			"Run the file on that day, or pass --columns effective_date= to pay it today", columnName(&r.file.Summary, column.Letter), d.last, chart.Today)}, nil
	case d.first < min(here, chart.Today):
		return &payfile.Problem{Line: d.firstLine, Text: pastDates(&r.file.Summary, column.Letter, chart.Today)}, nil
	}
	return nil, nil
}

// checkDates finds the lines that would count in the books of another day than the file suggests.
func (r *Run) checkDates(ctx context.Context) error {
	// A rejected file repeats lines whose dates were accepted, perhaps by an earlier release.
	if r.file.Origin.Batch == "" && r.file.Retries < r.file.Entries {
		problem, err := r.calendar.Mixed(ctx, r.plan.dating)
		if problem == nil && err == nil {
			problem, err = r.findOtherDay(ctx)
		}
		if err != nil {
			return err
		}
		if problem != nil {
			return exit.Usagef("nothing was sent: %s: %v", r.o.Name, problem)
		}
	}
	if unused := r.file.UnusedDate; unused.Day != "" && r.plan.dating.undated > 0 {
		chart, err := r.calendar.Chart(ctx) // a failure must not stop the run, since this is only advice
		if err == nil && unused.Day < chart.Today {
			r.host.Warnf(report.WarnDates, "%s", pastDates(&r.file.Summary, unused.Letter, chart.Today))
		}
	}
	if note := r.calendar.ZoneNote(r.plan.dating); note != "" {
		r.host.Notef("%s: %s", r.o.Name, note)
	}
	if n := r.plan.otherDay; n > 0 {
		r.host.Warnf(report.WarnDates, "an earlier run read the dates differently, and paid %s with another effective date or none. "+
			"To change that, reverse the file and pay it as a new batch", human.Plural(n, "line"))
	}
	return nil
}

// termsBeside describes the effective date and overdraw of t where they differ from other's.
func termsBeside(t, other *client.Transfer) (text string) {
	switch {
	case t.EffectiveDate == other.EffectiveDate:
	case t.EffectiveDate == "":
		text = " without an effective date"
	default:
		text = " with the effective date " + t.EffectiveDate
	}
	if t.Overdraw && !other.Overdraw {
		text += " with overdraw"
	}
	return text
}

func pastDates(file *payfile.Summary, letter, today string) string {
	return fmt.Sprintf("%s has past dates, but the lines would be booked today, %s. "+
		"Pass --columns effective_date= to confirm today, or --columns effective_date=%s to book them on those dates", columnName(file, letter), today, letter)
}

func columnName(file *payfile.Summary, letter string) string {
	for _, c := range slices.Concat(file.Columns, file.Ignored) {
		if c.Letter == letter && c.Header != "" {
			return fmt.Sprintf("column %s (%s)", letter, human.Quote(c.Header))
		}
	}
	return "column " + letter
}
