package payrun

// This file recognizes payments that were sent under another batch name. For that, runs leave
// markers in the bank, which are cancelled ids that later runs look up; see bank.FileMarkers.

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
)

// addToDigest adds a line's accounts and amount to the digest of the file. Its other columns are
// left out, because a forgotten flag changes how they are read. Accounts count as they are written,
// so that opening one does not change the digest.
func (r *Run) addToDigest(p *line) {
	places, currency := 0, ""
	if p.Amount.Scale == payfile.Minor {
		places, _ = r.host.Places(r.currency(p)) // resolve has already reported any error
	}
	if p.transfer.From.OfBank() && p.transfer.To.OfBank() { // a customer account implies its currency
		currency = string(p.transfer.Currency)
	}
	payment := []string{p.From, p.To, p.Amount.Canonical(places), currency}
	r.plan.digest.Add(payment...)
	r.addToFingerprint(p, payment)
}

// repeatGuard has what a run has found of other batches, and the markers that it has yet to write. In
// the zero value there is neither.
type repeatGuard struct {
	markers bank.FileMarkers
	began   time.Time
	shared  bool // the lines have ids that all batches share, or are retries of such lines

	// Each of these is the time of another batch, or zero.
	named        time.Time // it ran a file with this name and these payments, under a name of its own
	samePayments time.Time // it ran these payments within bank.RepeatDays, and this run begins a batch
	overtaken    time.Time // it began to run the file after this batch had
	namesake     time.Time // it ran a file of this name, and this run begins the file's default batch
	otherIDs     time.Time // it, or this batch, ran these payments and references under other ids
	copied       bank.Copy // it ran many of these lines, and this run begins a batch

	sameAsBefore bool // this batch has run a file with the same payments
	listed       bool // this batch has run a file with the same payments or name

	lists       []bank.BatchList // the lists to which markRepeats adds the batch
	namedIsOwed bool             // markRepeats must call MarkNamed
	paidIsOwed  bool             // the run has yet to call MarkPaid
}

// findRepeats sets up the guard for a plan whose look-ups have succeeded.
func (r *Run) findRepeats(ctx context.Context) error {
	o := &r.o
	finished := r.plan.done == r.summary.Total
	exempt := r.isPlayMoney() && (r.plan.open == 0 || o.Again || o.Demo)
	if finished || exempt {
		return nil
	}
	r.repeats = repeatGuard{markers: r.bank.files.Markers(r.plan.digest), began: o.Now()}
	g := &r.repeats
	g.shared = o.GlobalIDs || !r.plan.retries.local
	g.namedIsOwed = r.isChosen() && o.OwnName != "" && r.numbering != byFileID
	// A user who is trying out the bank should see only transfers in datastore, and no markers.
	g.paidIsOwed = !r.isCasual()
	listed, err := r.findOtherBatches(ctx)
	if err == nil {
		err = r.findCopies(ctx)
	}
	if err != nil || r.continues() || g.sameAsBefore {
		return err
	}
	found, err := g.markers.Find(ctx, o.OwnName, g.began)
	g.named = found.Named
	paid := found.Paid
	// If both batches have shared ids, those say that these are other payments. Releases that list no
	// batches do not record which ids they had.
	if g.shared && (listed > 0 || o.GlobalIDs && r.isChosen()) {
		paid = found.PaidLocally
	}
	g.samePayments = cmp.Or(paid, g.samePayments)
	return err
}

// isChosen reports whether the user has asked for this batch, which is not the file's default.
func (r *Run) isChosen() bool { return BatchName(r.o.OwnName) != r.batch.Name }

// continues reports whether earlier runs have finished some lines. A finished retry says nothing about
// lines without retry ids, because any batch may have sent it.
func (r *Run) continues() bool {
	return !r.plan.last.IsZero() || r.onlyRetries() && r.plan.done > 0
}

// findOtherBatches looks up the other batches that have run the same payments, or a file of the same
// name. The name also finds a file that was edited in between. It returns the number of the former.
func (r *Run) findOtherBatches(ctx context.Context) (listed int, err error) {
	if r.isCasual() {
		return 0, nil
	}
	g := &r.repeats
	byPayments, byName := r.bank.files.BatchesOfPayments(r.plan.digest), r.bank.files.BatchesOfName(r.o.OwnName)
	g.lists = append(g.lists, byPayments)
	if r.o.OwnName != "" {
		g.lists = append(g.lists, byName)
	}
	if r.numbering == byGlobalID {
		return 0, nil
	}
	place, err := byPayments.Find(ctx, r.batch, r.numbering.column())
	g.sameAsBefore = place.Listed
	if err != nil || r.onlyRetries() { // any batch may send a retry
		return place.Batches, err
	}
	switch {
	case !place.Listed && place.Other.Before(r.plan.retries.started): // a correction restores last month's payments
	case place.Listed || r.continues():
		g.overtaken = place.Other
	case r.isRejectedFile(): // it has the payments of its original if all of those were refused
	case place.Other.After(g.began.AddDate(0, 0, -bank.RepeatDays)): // it may have been killed before MarkPaid
		g.samePayments = place.Other
	}
	named, err := byName.Find(ctx, r.batch, r.numbering.column())
	g.listed = place.Listed || named.Listed
	switch {
	case named.Listed || r.continues():
		g.overtaken = cmp.Or(named.Other, g.overtaken)
	case !r.isChosen():
		g.namesake = named.Other
	}
	return place.Batches, err
}

// refuseCopy returns the error for a file that another batch seems to have run. The arguments say why.
func (r *Run) refuseCopy(format string, args ...any) *exit.Error {
	if r.isPlayMoney() {
		return exit.Usagef(format, args...).Steps(continueOther, "to "+r.payAgain())
	}
	return exit.Usagef(format, args...).Steps(continueOther, r.correctionAdvice(), "to "+r.payAgain())
}

// checkRepeats refuses lines that another batch may have paid.
func (r *Run) checkRepeats() error {
	var e *exit.Error
	switch g := &r.repeats; {
	case r.o.Again:
		return nil
	case !g.samePayments.IsZero() && r.onlyRetries():
		e = exit.Usagef("a file with the same payers, payees and amounts was paid on %s, but not under these retry ids", timeText(g.samePayments)).
			Steps("if the original file ran as two batches, these lines have been paid, so delete this file",
				"if they are for another period, run: "+r.newBatchCommand())
	case !g.samePayments.IsZero():
		e = r.refuseCopy("another batch ran a file with the same payers, payees and amounts on %s", timeText(g.samePayments))
	case !g.overtaken.IsZero() && r.plan.open > 0:
		e = exit.Usagef("%s, and may have paid the remaining lines of batch %s", g.overtakenText(), r.batch.Name).
			Steps("if it made other payments, and those lines are still due, run: " + r.host.AgainCommand(r.batch.Name))
	case !g.namesake.IsZero():
		e = r.refuseCopy("a file of this name ran under a named batch on %s, and may have paid some of these lines", timeText(g.namesake))
	case !g.copied.Ran.IsZero():
		e = r.refuseCopy("this may be a corrected copy, because another batch ran some of the same payments on %s, such as line %d",
			timeText(g.copied.Ran), r.plan.fingerprint.sampled[g.copied.Line])
	default:
		return nil
	}
	return r.refuseRisk(e)
}

// refuseRisk returns the error for a run that could pay a line twice. With play money, a shell only
// prints its message, because the user is there to try files out.
func (r *Run) refuseRisk(e *exit.Error) error {
	if r.o.InShell && r.isPlayMoney() {
		r.host.Tellf("%s: %s", r.o.Name, e.Err.Message)
		return nil
	}
	e.Err.Message = fmt.Sprintf("%s: %s; nothing was sent", r.o.Name, e.Err.Message)
	return e
}

func (g *repeatGuard) overtakenText() string {
	return "another batch ran a file with this name or these payments on " + timeText(g.overtaken)
}

func timeText(t time.Time) string {
	result := client.Result{Already: t}
	return result.When()
}

// markRepeats writes the markers by which other batches notice this one.
func (r *Run) markRepeats(ctx context.Context) error {
	g := &r.repeats
	if g.namedIsOwed {
		if err := g.markers.MarkNamed(ctx, r.o.OwnName); err != nil {
			return err
		}
	}
	for _, list := range g.lists {
		if err := list.Add(ctx, r.batch, r.numbering.column()); err != nil {
			return err
		}
	}
	return r.markFingerprint(ctx)
}

// markPaid writes the "paid" marker as soon as a line may have been paid.
func (r *Run) markPaid(ctx context.Context, outcome client.Outcome) {
	g := &r.repeats
	if !g.paidIsOwed || outcome != client.Committed && outcome != client.Unknown {
		return
	}
	g.paidIsOwed = false
	if err := g.markers.MarkPaid(ctx, g.began, g.shared); err != nil {
		r.host.Warnf(report.WarnUnchecked, "cannot record that this run has paid, so another batch with the same payments may go unnoticed: %v", err)
	}
}
