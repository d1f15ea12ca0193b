package payrun

// This file collects the warnings that depend on single lines.

import (
	"context"
	"fmt"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// maxComparedTexts is how many paid lines have their text compared, at the cost of one or two requests each.
// If a batch's name is reused for another period, nearly every line differs.
const maxComparedTexts = 100

// doubts are the lines of a plan that deserve a warning.
type doubts struct {
	compared  int
	otherText payfile.Problems
	elsewhere payfile.Problems // see line.refusedElsewhere
	reversed  int              // the line that lookUpReversed has found, or 0
	// assumed has the lines between company accounts that name no currency, and so got the currency
	// of the founding accounts. other is any different currency that the file uses, which makes
	// that assumption doubtful.
	assumed payfile.Problems
	other   client.Currency
	moved   movedLines
}

// compareText notes if a paid line was stored with another reference or date. A line that a retry has
// paid may have the text of its refusal or that of the retry.
func (d *doubts) compareText(ctx context.Context, transfers bank.Transfers, p *line) {
	if p.Reference+p.Date == "" || d.compared == maxComparedTexts {
		return
	}
	d.compared++
	stored, err := transfers.Note(ctx, p.firstID())
	difference := p.textDifference(stored)
	if err == nil && difference != "" && p.attempt.Number > 0 {
		stored, err = transfers.Note(ctx, p.transfer.ID)
		if stored.Reference == p.Reference && stored.Date == p.Date {
			return
		}
	}
	if err != nil { // every further request would wait as long
		d.compared = maxComparedTexts
	} else if difference != "" {
		d.otherText.Add(p.Line, difference)
	}
}

// textDifference describes how the line's reference or date differs from a stored one, or returns "".
// Text that is absent on one side proves nothing: it may have been erased, or its column ignored.
func (p *line) textDifference(stored client.Note) string {
	for _, pair := range [][2]string{{stored.Reference, p.Reference}, {stored.Date, p.Date}} {
		if was, is := pair[0], pair[1]; was != "" && is != "" && was != is {
			return fmt.Sprintf("it was %s, and is now %s", human.Quote(was), human.Quote(is))
		}
	}
	return ""
}

// noteDoubts examines a line that has been looked up.
func (r *Run) noteDoubts(ctx context.Context, p *line) {
	d := &r.plan.doubts
	if p.isPaid() && !p.isRetry() && !p.blank { // otherwise there is no original text to compare with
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
}

// Warn reports everything that the user should check before the file is paid. Call it after Check.
func (r *Run) Warn(ctx context.Context) error {
	if err := r.checkDates(ctx); err != nil {
		return err
	}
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
	if text := r.movedWarning(); text != "" {
		r.host.Warnf(report.WarnMovedLines, "%s", text)
	}
	r.warnOfMissingRetryIDs()
	r.warnOfRefunds()
	r.warnOfRefusedElsewhere(&d.elsewhere)
	r.noteRetried()
	return nil
}

func (r *Run) warnOfRefusedElsewhere(lines *payfile.Problems) {
	if lines.Count > 0 {
		r.host.Warnf(report.WarnRefusedElsewhere, "%s may still be unpaid: each id was refused, and another batch may have retried it under a new one, "+
			"so --rejected writes it only as a comment. The first is %v", human.Plural(lines.Count, "line"), &lines.First[0])
	}
}
