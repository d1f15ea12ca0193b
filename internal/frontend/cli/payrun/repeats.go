package payrun

// This file recognizes payments that were sent under another batch name; see bank.FileMarkers.

import (
	"context"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/payfile"
)

// addToDigest adds a line's accounts and amount to the digest of the file. Its other columns are
// left out, because a forgotten flag changes how they are read. Accounts count as they are written,
// so that opening one does not change the digest.
func (r *Run) addToDigest(p *line) {
	places, currency := 0, ""
	if p.Amount.Scale == payfile.Minor {
		places, _ = r.host.Places(r.currency(p)) // resolve has reported a failure
	}
	if p.transfer.From.OfBank() && p.transfer.To.OfBank() { // other accounts have only one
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

	found       bank.Repeats // zero if the run is exempt from the check
	namedIsOwed bool         // the run has yet to call MarkNamed
	paidIsOwed  bool         // the run has yet to call MarkPaid
}

// findRepeats sets up the guard for a plan whose look-ups have succeeded.
func (r *Run) findRepeats(ctx context.Context) (err error) {
	o := &r.o
	if r.plan.open == 0 || r.plan.numbered && (o.Again || o.Demo) {
		return nil
	}
	g := repeatGuard{o: o, host: r.host, markers: r.bank.files.Markers(r.plan.digest), began: o.Now()}
	g.namedIsOwed = o.BatchGiven && o.OwnName != "" && BatchName(o.OwnName) != r.batch.Name
	g.paidIsOwed = !r.isCasual() // a newcomer's datastore shows only the transfers
	resumes := r.plan.done > 0
	if !resumes && !o.GlobalIDs && !o.Unchanged {
		g.found, err = g.markers.Find(ctx, o.OwnName, g.began)
	}
	r.repeats = g
	return err
}

// refuseNamed returns the error for a file that was run under a named batch, and now has none.
func (r *Run) refuseNamed() error {
	found := r.repeats.found
	when := timeText(found.Named)
	if found.Paid.Sub(found.Named) > time.Minute {
		when += ", and they were last paid on " + timeText(found.Paid)
	}
	// The bank does not know the name. A command with a placeholder would pay if it were pasted.
	return exit.Usagef("%s was run with the same payments under a named batch on %s; nothing was sent", r.o.Name, when).Steps(
		"to continue that run, repeat its command with the same --batch. To check a name first, add --dry-run, which must report lines from earlier runs",
		"to pay the whole file again, run: "+r.newBatchCommand())
}

// WarnOfRepeat says so if another batch has recently made the same payments. Call it after Check.
func (r *Run) WarnOfRepeat() {
	if paid := r.repeats.found.Paid; !paid.IsZero() {
		r.host.Warnf("warning: %s: a file with the same payers, payees and amounts was paid on %s, and batch %s pays them again",
			r.o.Name, timeText(paid), r.batch.Name)
	}
}

func timeText(t time.Time) string {
	result := client.Result{Already: t}
	return result.When()
}

// begin writes the marker that refuses a later run without --batch. It precedes the first line,
// because a run that was killed is the one that is most likely to be repeated.
func (g *repeatGuard) begin(ctx context.Context) {
	if g.namedIsOwed {
		g.namedIsOwed = false
		g.warnIfFailed(g.markers.MarkNamed(ctx, g.o.OwnName))
	}
}

// observe writes the marker for the warning once a line may have been paid. If the bank refuses
// every line, the retry therefore gets no warning.
func (g *repeatGuard) observe(ctx context.Context, outcome client.Outcome) {
	if g.paidIsOwed && (outcome == client.Committed || outcome == client.Unknown) {
		g.paidIsOwed = false
		g.warnIfFailed(g.markers.MarkPaid(ctx, g.began))
	}
}

func (g *repeatGuard) warnIfFailed(err error) {
	if err != nil {
		g.host.Warnf("warning: %s: cannot record this run, so paying the file again under another batch name may go unnoticed: %v", g.o.Name, err)
	}
}
