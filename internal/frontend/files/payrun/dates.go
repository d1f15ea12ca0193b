package payrun

import (
	"context"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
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

// checkDates finds the lines that would count in the books of another day than the file suggests.
func (r *Run) checkDates(ctx context.Context) error {
	// A rejected file repeats lines whose dates were accepted, perhaps by an earlier release.
	if r.file.Origin.Batch == "" && r.file.Retries < r.file.Entries {
		problem, err := r.calendar.Misdated(ctx, &r.file.Summary, r.plan.dating)
		if err != nil {
			return err
		}
		if problem != nil {
			return exit.Usagef("nothing was sent: %s: %v", r.o.Name, problem)
		}
	}
	for _, warning := range r.calendar.Warnings(ctx, &r.file.Summary, r.plan.dating) {
		r.host.Warnf(report.WarnDates, "%s", warning)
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
