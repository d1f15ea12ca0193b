package payrun

// This file recognizes payments that were sent under another batch name. For that, runs leave
// markers in the bank, which are cancelled ids that later runs look up; see bank.FileMarkers.

import (
	"context"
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
	r.plan.digest.Add(p.From, p.To, p.Amount.Canonical(places), currency)
}

// repeatGuard decides which markers a run reads and writes. The zero value does neither.
type repeatGuard struct {
	o       *Options
	host    Host
	markers bank.FileMarkers
	began   time.Time
	global  bool // the lines have bank-wide ids, or are retries of such lines

	found bank.Repeats // zero if the run continues a batch
	// overtaken is when another batch began to run the file after this one had. Otherwise it is zero.
	overtaken time.Time
	// namesake is when another batch last ran a file of this name, if this run begins the batch that
	// is named after the file. Otherwise it is zero.
	namesake time.Time
	// sameAsBefore says that the batch has run a file with the same payments.
	sameAsBefore bool

	lists       []bank.BatchList // the lists to which begin adds the batch
	namedIsOwed bool             // begin must call MarkNamed
	paidIsOwed  bool             // the run has yet to call MarkPaid
	paidEarlier bool             // call MarkPaid even if this run pays nothing
}

// findRepeats sets up the guard for a plan whose look-ups have succeeded.
func (r *Run) findRepeats(ctx context.Context) (err error) {
	o := &r.o
	// Correcting a line changes the file's digest, so the batch has no markers for the new digest.
	unrecorded := r.plan.corrected && r.summary.AlreadyCommitted > 0
	finished := r.plan.done == r.summary.Total && !unrecorded
	exempt := r.plan.numbered && (r.plan.open == 0 || o.Again || o.Demo)
	if finished || exempt {
		return nil
	}
	r.repeats = repeatGuard{o: o, host: r.host, markers: r.bank.files.Markers(r.plan.digest), began: o.Now(), paidEarlier: unrecorded}
	g := &r.repeats
	chosen := BatchName(o.OwnName) != r.batch.Name // the user has asked for this batch
	g.namedIsOwed = chosen && o.OwnName != ""
	// A user who is trying out the bank should see only transfers in datastore, and no markers.
	g.paidIsOwed = !r.isCasual()
	g.global = o.GlobalIDs || !r.plan.retries.local
	if !r.continues() {
		if g.found, err = g.markers.Find(ctx, o.OwnName, g.began); err != nil {
			return err
		}
	}
	if o.GlobalIDs && chosen { // if both runs have bank-wide ids, those say that these are other payments
		g.found = bank.Repeats{Paid: g.found.PaidLocally}
	}
	if r.isCasual() {
		return nil
	}
	return r.findOtherBatches(ctx, chosen)
}

// continues reports whether earlier runs have finished some lines. A finished retry says nothing about
// lines without retry ids, because any batch may have sent it.
func (r *Run) continues() bool {
	return !r.plan.last.IsZero() || r.onlyRetries() && r.plan.done > 0
}

// findOtherBatches looks up the other batches that have run the same payments, or a file of the same
// name. The name also finds a file that was edited in between.
func (r *Run) findOtherBatches(ctx context.Context, chosen bool) error {
	g := &r.repeats
	lists := []bank.BatchList{r.bank.files.BatchesOfPayments(r.plan.digest)}
	if r.o.OwnName != "" {
		lists = append(lists, r.bank.files.BatchesOfName(r.o.OwnName))
	}
	g.lists = lists
	if r.plan.doubts.moved.revived { // the next run must not take these payments for the original ones
		g.lists = lists[1:]
	}
	if r.numbering == byGlobalID || r.onlyRetries() { // such batches share their ids
		return nil
	}
	for i, list := range lists {
		place, err := list.Find(ctx, r.batch)
		byName := i > 0
		if !byName {
			g.sameAsBefore = place.Listed
		}
		switch {
		case err != nil:
			return err
		case place.Other.IsZero():
		case place.Listed || r.continues():
			g.overtaken = place.Other
		case byName && !chosen:
			g.namesake = place.Other
		}
	}
	return nil
}

// refuseNamed returns the error for a file that was run under a named batch, and now has none.
func (r *Run) refuseNamed() error {
	found := r.repeats.found
	when := timeText(found.Named)
	if found.Paid.Sub(found.Named) > time.Minute {
		when += ", and they were last paid on " + timeText(found.Paid)
	}
	// The marker does not store the batch's name, so no command to continue it can be printed. If
	// the user pasted one with "--batch NAME", it would pay the file again as a batch called NAME.
	return exit.Usagef("%s was run with the same payments under a named batch on %s; nothing was sent", r.o.Name, when).Steps(
		"to continue that run, repeat its command with the same --batch, or with the name that --again printed. To check a name first, add --dry-run, which must report lines from earlier runs",
		"to "+r.payAgain())
}

// warnOfRepeats warns if another batch may have paid the lines that this run would send.
func (r *Run) warnOfRepeats() {
	switch g := &r.repeats; {
	case r.plan.lookUpErr != nil:
		r.host.Warnf(report.WarnUnchecked, "earlier runs cannot be looked up, so lines that another batch has paid would be paid again. "+
			"This run cannot be recorded either, so the file would be paid again without a warning under any batch name but %s", r.batch.Name)
	case !g.found.Paid.IsZero():
		advice := ""
		if r.onlyRetries() {
			advice = ". It did not use these retry ids. That is expected if it was for another period, " +
				"but these are the same payments if the original file ran as two batches, or an older raftbank ran this file"
		}
		r.host.Warnf(report.WarnSamePayments, "a file with the same payers, payees and amounts was paid on %s, and batch %s pays them again%s",
			timeText(g.found.Paid), r.batch.Name, advice)
	case !g.overtaken.IsZero() && r.plan.open > 0:
		r.host.Warnf(report.WarnOtherBatch, "%s, so continuing batch %s may pay its remaining lines again", g.overtakenText(), r.batch.Name)
	case !g.namesake.IsZero():
		r.host.Warnf(report.WarnOtherBatch, "a file of this name ran under a named batch on %s, and any lines that it paid are now paid again. "+
			"To continue that batch instead, pass its name to --batch", timeText(g.namesake))
	}
}

func (g *repeatGuard) overtakenText() string {
	return "another batch ran a file with this name or these payments on " + timeText(g.overtaken)
}

func timeText(t time.Time) string {
	result := client.Result{Already: t}
	return result.When()
}

// begin writes the markers by which other batches notice this one. They precede the first line,
// because a run that was killed is the one that is most likely to be repeated.
func (g *repeatGuard) begin(ctx context.Context) {
	var err error
	if g.namedIsOwed {
		err = g.markers.MarkNamed(ctx, g.o.OwnName)
	}
	for _, list := range g.lists {
		if err == nil {
			err = list.Add(ctx, bank.NewFileBatch(g.o.Batch))
		}
	}
	g.warnIfFailed(err)
	if g.paidEarlier {
		g.observe(ctx, client.Committed)
	}
}

// observe writes the "paid" marker as soon as a line may have been paid. That marker makes other
// batches warn about the same payments. If the bank refuses every line, it is not written, so a
// retry gets no warning.
func (g *repeatGuard) observe(ctx context.Context, outcome client.Outcome) {
	if g.paidIsOwed && (outcome == client.Committed || outcome == client.Unknown) {
		g.paidIsOwed = false
		g.warnIfFailed(g.markers.MarkPaid(ctx, g.began, g.global))
	}
}

func (g *repeatGuard) warnIfFailed(err error) {
	if err != nil {
		g.host.Warnf(report.WarnUnchecked, "cannot record this run, so paying the file again under another batch name may go unnoticed: %v", err)
	}
}
