package payrun

// This file collects the refusals and warnings that depend on single lines.

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// maxComparedTexts is how many paid lines have their text compared, at the cost of one or two requests each.
// If a batch's name is reused for another period, nearly every line differs.
const maxComparedTexts = 100

// doubts are the lines of a plan that may not be paid as the user means them.
type doubts struct {
	compared  int
	otherText payfile.Problems
	elsewhere payfile.Problems // see line.refusedElsewhere
	undone    undoneLines
	// assumed has the lines between company accounts that name no currency, and so got the currency
	// of the founding accounts. other is any different currency that the file uses, which makes
	// that assumption doubtful.
	assumed payfile.Problems
	other   client.Currency
}

// compareTexts notes the paid lines that were stored with another reference or date. A retry compares
// all of them, because a refused line may have changed places with one that differs only in its text.
func (r *Run) compareTexts(ctx context.Context, lines []*line) error {
	d := &r.plan.doubts
	all := r.o.Retry && r.numbering != byGlobalID
	differences := make([]string, len(lines))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(r.o.Concurrency)
	for i, p := range lines {
		if !p.isPaid() || p.Reference+p.Date == "" || d.compared >= maxComparedTexts && !all {
			continue
		}
		d.compared++
		group.Go(func() (err error) {
			differences[i], err = r.compareText(ctx, p)
			return err
		})
	}
	err := group.Wait()
	for i, difference := range differences {
		if difference != "" {
			d.otherText.Add(lines[i].Line, difference)
		}
	}
	return err
}

// compareText returns the textDifference of a paid line. One that a rejected file has paid may still
// have the text of its refusal.
func (r *Run) compareText(ctx context.Context, p *line) (string, error) {
	stored, err := r.bank.transfers.Note(ctx, p.transfer.ID)
	if err == nil && p.paidByOldFile && p.textDifference(stored) != "" {
		stored, err = r.bank.transfers.Note(ctx, p.firstID())
	}
	return p.textDifference(stored), err
}

// textDifference describes how the line's reference or date differs from a stored one, or returns "".
// Text that is absent on one side proves nothing: it may have been erased, or its column ignored.
func (p *line) textDifference(stored client.Note) string {
	if strings.Contains(p.EarlierDates, stored.Date) { // an earlier release read the same cell so
		stored.Date = ""
	}
	for _, pair := range [][2]string{{stored.Reference, p.Reference}, {stored.Date, p.Date}} {
		if was, is := pair[0], pair[1]; was != "" && is != "" && was != is {
			return fmt.Sprintf("it was %s, and is now %s", human.Quote(was), human.Quote(is))
		}
	}
	return ""
}

// noteDoubts examines a line that has been looked up.
func (r *Run) noteDoubts(p *line) {
	d := &r.plan.doubts
	open := p.finishedAt.IsZero() && p.refusal == nil
	founding := client.Currency(r.o.Topology.Currency.String())
	if open && p.transfer.From.OfBank() && p.transfer.To.OfBank() && p.Amount.Currencies == "" {
		d.assumed.Add(p.Line, r.host.Money(p.transfer.Amount.String(), p.transfer.Currency))
	}
	if currency := r.currency(p); currency != founding && currency != "" {
		d.other = currency
	}
	r.plan.retries.renumbering.lastID = p.ID
	if p.attempt.Number > 0 || !p.finishedAt.IsZero() {
		r.plan.retries.edits.sent = p.through
	} else if p.refusal == nil {
		r.plan.retries.unsent = true
	}
	if p.refusedElsewhere {
		d.elsewhere.Add(p.Line, p.ID)
	}
}

// courseAccounts is the number of accounts in the bank that some course files are written for.
const courseAccounts = 9000

// noteCourseAccounts notes a line of a course file whose account is missing only from a smaller bank.
func (r *Run) noteCourseAccounts(p *line) {
	if p.Set == "" || p.refusal == nil || p.refusal.Reason != client.ReasonNoAccount {
		return
	}
	from, _ := strconv.Atoi(p.From) // any other text is 0
	to, _ := strconv.Atoi(p.To)
	r.plan.needs9000 = r.plan.needs9000 || min(from, to) > 0 && max(from, to) <= courseAccounts
}

// Review refuses a file that could pay a line twice, leave one unpaid or book it wrongly. Otherwise it
// reports what the user should know before the file is paid. Call it after CheckRerun.
func (r *Run) Review(ctx context.Context) error {
	err := cmp.Or(r.checkRepeats(), r.checkRejectedFile(), r.checkOriginal(), r.checkText(), r.checkEdited(), r.checkCurrency())
	if err != nil {
		return err
	}
	if err := r.checkRenumbered(ctx); err != nil {
		return err
	}
	if r.plan.lookUpErr != nil {
		r.host.Warnf(report.WarnUnchecked, "earlier runs cannot be looked up, so lines that another batch has paid would be paid again. "+
			"This run cannot be recorded either, so the file would be paid again without a warning under any batch name but %s", r.batch.Name)
	}
	if r.plan.needs9000 {
		r.host.Tellf("%s seems to be written for %s accounts. To get those, start a new bank with: raftbank demo --accounts %d",
			r.o.Name, human.Count(courseAccounts), courseAccounts)
	}
	r.warnOfRefusedElsewhere(&r.plan.doubts.elsewhere)
	r.noteRetried()
	r.noteRetries()
	return r.checkDates(ctx)
}

// checkText refuses lines that count as paid, but may be the payments of another period.
func (r *Run) checkText() error {
	lines := &r.plan.doubts.otherText
	if lines.Count == 0 {
		return nil
	}
	other := "if every line is a new payment, the file needs a new batch. To " + r.payAgain()
	if r.o.GlobalIDs {
		other = "if they are new payments, give them new ids"
	}
	return r.refuseRisk(exit.Usagef("at least %s would count as paid, but had another reference or date. The first is %v", human.Plural(lines.Count, "line"), &lines.First[0]).
		Steps("if they are the same payments, restore their text, or empty it", other))
}

// checkCurrency refuses lines between company accounts that may not be in the founding currency.
func (r *Run) checkCurrency() error {
	d := &r.plan.doubts
	if d.assumed.Count == 0 || d.other == "" {
		return nil
	}
	return exit.Usagef("%s: %s between company accounts would be paid in the bank's founding currency, although other lines are in %s. The first is %v; nothing was sent",
		r.o.Name, human.Plural(d.assumed.Count, "line"), d.other, &d.assumed.First[0]).
		Hint("add a column named currency, or write it after the amount, as in 5.00 %s. For the founding currency, you can also put those lines in a file of their own", d.other)
}

func (r *Run) warnOfRefusedElsewhere(lines *payfile.Problems) {
	if lines.Count > 0 {
		r.host.Warnf(report.WarnRefusedElsewhere, "%s may still be unpaid: each id was refused, and another batch may have retried it under a new one, "+
			"so --retry does not take it. The first is %v", human.Plural(lines.Count, "line"), &lines.First[0])
	}
}
