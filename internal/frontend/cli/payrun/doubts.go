package payrun

// This file collects the warnings that depend on single lines.

import (
	"cmp"
	"context"
	"fmt"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// maxComparedTexts is how many paid lines have their text compared, at the cost of one request each.
// If a batch's name is reused for another period, nearly every line differs.
const maxComparedTexts = 100

// doubts are the lines of a plan that deserve a warning.
type doubts struct {
	compared  int
	otherText payfile.Problems
	elsewhere payfile.Problems // see line.refusedElsewhere
	// assumed has the lines between company accounts that name no currency, and so got the currency
	// of the founding accounts. other is any different currency that the file uses, which makes
	// that assumption doubtful.
	assumed payfile.Problems
	other   client.Currency
	// moved is the first unfinished line that directly follows a line refused for a missing
	// account. The bank has not recorded the content of the refused line. If a line was inserted
	// above, moved may therefore be the refused line itself, which the user may have paid
	// separately since.
	moved           int
	afterUnrecorded bool
}

// compareText notes if a paid line was stored with another reference or date. Text that is absent on
// one side proves nothing: it may have been erased, or its column ignored.
func (d *doubts) compareText(ctx context.Context, transfers bank.Transfers, p *line) {
	if p.Reference+p.Date == "" || d.compared == maxComparedTexts {
		return
	}
	d.compared++
	stored, err := transfers.Note(ctx, p.transfer.ID)
	if err != nil { // every further request would wait as long
		d.compared = maxComparedTexts
		return
	}
	for _, pair := range [][2]string{{stored.Reference, p.Reference}, {stored.Date, p.Date}} {
		if was, is := pair[0], pair[1]; was != "" && is != "" && was != is {
			d.otherText.Add(p.Line, fmt.Sprintf("it was %s, and is now %s", human.Quote(was), human.Quote(is)))
			return
		}
	}
}

// noteDoubts examines a line that has been looked up.
func (r *Run) noteDoubts(ctx context.Context, p *line) {
	d := &r.plan.doubts
	if !p.finishedAt.IsZero() && p.refused == nil {
		d.compareText(ctx, r.bank.transfers, p)
	}
	open := p.finishedAt.IsZero() && p.refusal == nil
	founding := client.Currency(r.o.Topology.Currency.String())
	if open && p.transfer.From.OfBank() && p.transfer.To.OfBank() && p.Amount.Currencies == "" {
		d.assumed.Add(p.Line, r.host.Money(p.transfer.Amount.String(), p.transfer.Currency))
	}
	if currency := r.currency(p); currency != founding && currency != "" {
		d.other = currency
	}
	if p.refusedElsewhere {
		d.elsewhere.Add(p.Line, p.ID)
	}
	if p.finishedAt.IsZero() && d.afterUnrecorded && !r.numbering.usesColumn() {
		d.moved = cmp.Or(d.moved, p.Line)
	}
	d.afterUnrecorded = p.named && p.refused != nil && p.refused.Reason == client.ReasonNoAccount
}

// Warn reports everything that the user should check before the file is paid. Call it after Check.
func (r *Run) Warn(ctx context.Context) {
	r.warnOfDates(ctx)
	r.warnOfRepeats()
	d := &r.plan.doubts
	if d.assumed.Count > 0 && d.other != "" {
		r.host.Warnf(report.WarnCurrency, "other lines are in %s, but the bank's founding currency applies to %s between company accounts. "+
			"The first is %v. To choose, add a column named currency", d.other, human.Plural(d.assumed.Count, "line"), &d.assumed.First[0])
	}
	if d.otherText.Count > 0 {
		r.host.Warnf(report.WarnOtherText, "batch %s has paid at least %s with another reference or date, and does not pay them now. "+
			"New payments need a new batch name. The first is %v", r.batch.Name, human.Plural(d.otherText.Count, "line"), &d.otherText.First[0])
	}
	if d.moved != 0 {
		r.host.Warnf(report.WarnMovedLines, "line %d is new, and follows a line that batch %s refused for a missing account. "+
			"If lines were inserted above it, check that it was not retried separately", d.moved, r.batch.Name)
	}
	r.warnOfRefusedElsewhere(&d.elsewhere)
}
