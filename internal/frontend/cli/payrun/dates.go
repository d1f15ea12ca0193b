package payrun

import (
	"context"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

func (p *line) terms() bank.Terms {
	return bank.Terms{EffectiveDate: p.EffectiveDate, Overdraw: p.Overdraw}
}

// resolveTerms gives a line its day in the bank's zone. Invalid terms count against a line only if
// the bank does not know it, so it is looked up without them.
func (r *Run) resolveTerms(ctx context.Context, p *line) error {
	terms, invalid, err := r.calendar.Terms(ctx, p.terms(), p.ZonedTime)
	if p.ZonedTime != "" { // 0.3.0 ignored the zone, and the bank's is UTC until it is set
		at, _ := instant(p.EffectiveDate, p.ZonedTime)
		p.EarlierDates += " " + p.EffectiveDate + " " + at.UTC().Format(time.DateOnly)
	}
	p.EffectiveDate, p.invalidTerms = terms.EffectiveDate, invalid
	if invalid == nil {
		p.transfer.EffectiveDate, p.transfer.Overdraw = p.EffectiveDate, p.Overdraw
	}
	return err
}

// earlierTerms returns the terms under which the line may be stored as another transfer. Releases
// before 0.3.0 sent none.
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

// warnOfDates says so if lines count on another day than the file suggests.
func (r *Run) warnOfDates(ctx context.Context) {
	for _, warning := range r.calendar.Warnings(ctx, &r.file.Summary, r.plan.dating) {
		r.host.Warnf(report.WarnDates, "%s", warning)
	}
	if n := r.plan.otherDay; n > 0 {
		r.host.Warnf(report.WarnDates, "an earlier run read the dates differently, and paid %s with another effective date or none. "+
			"To change that, reverse the file and pay it as a new batch", human.Plural(n, "line"))
	}
}

// termsBeside describes a transfer's effective date and overdraw if another transfer has different ones.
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
