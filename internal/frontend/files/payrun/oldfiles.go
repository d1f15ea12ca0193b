package payrun

// This file has what only the rejected files of releases up to 0.11.0 need. Such a file has the refused
// lines of a batch, and can be corrected and paid. From 0.8.0, a line's retry id names its chain. Before
// that, the file was paid as a batch of its own, which nextAttempt names.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/text/human"
)

// oldFindings is what a plan has found out about rejected files.
type oldFindings struct {
	paid     int              // lines that a retry has paid
	replaced payfile.Problems // see line.replaced

	// These are valid lines in the places of refusals that the bank has not stored, so they may be
	// other lines. A rejected file has paid something else for those in unproven. For those in revived,
	// one without retry ids may have paid.
	unproven, revived payfile.Problems

	// These are about a rejected file that is being run.
	taken       payfile.Problems // unpaid lines whose chains --retry has taken
	originHasID bool             // it has no retry ids, although its batch has the marker for them
}

// isRetry reports whether the line has a retry id.
func (p *line) isRetry() bool { return !p.Retry.IsZero() }

// onlyRetries reports whether every line has a retry id, so that no id depends on the batch.
func (r *Run) onlyRetries() bool { return r.file.Retries > 0 && r.file.Retries == r.file.Entries }

// isRejectedFile reports whether the file, or some of its lines, are from a rejected file.
func (r *Run) isRejectedFile() bool { return r.file.Retries > 0 || r.file.Origin.Batch != "" }

// nextAttempt returns the batch name that a rejected file prints for itself: may, may-again,
// may-again-2 and so on.
func nextAttempt(name string) string {
	stem, number, found := strings.Cut(name, "-again")
	switch n, err := strconv.Atoi(strings.TrimPrefix(number, "-")); {
	case found && number == "":
		return name + "-2"
	case found && err == nil && n > 0:
		return stem + "-again-" + strconv.Itoa(n+1)
	}
	return name + "-again"
}

// lookUpRetries chooses the attempt of each line with a retry id, and records any outcome.
func (r *Run) lookUpRetries(ctx context.Context, lines []*line) error {
	from := make([]bank.Attempt, len(lines))
	for i, p := range lines {
		from[i] = p.attempt
	}
	chains, err := r.bank.files.Follow(ctx, from)
	if err != nil {
		return err
	}
	var undecided, refused []*line
	var refusals []client.Result
	for i, p := range lines {
		c := &chains[i]
		p.retryUnder(c.Attempt)
		switch {
		case c.Paid():
			r.applyPaid(ctx, p, c)
		case c.Sent != nil:
			undecided = append(undecided, p)
		case c.Number > p.Retry.Attempt:
			refused = append(refused, p)
			refusals = append(refusals, *c.Refusal)
		}
	}
	return cmp.Or(r.applyUndecided(ctx, undecided), r.keepRefused(ctx, refused, refusals), r.findTaken(ctx, lines))
}

// keepRefused takes lines back to their last refusals, unless those precede the batch or the run
// retries them. As with any other line, merely continuing a batch must not pay what it has refused.
func (r *Run) keepRefused(ctx context.Context, lines []*line, refusals []client.Result) error {
	transfers := make([]client.Transfer, len(lines))
	for i := range refusals {
		transfers[i] = refusals[i].Transfer
	}
	starts, err := r.bank.files.StartTimes(ctx, r.batch, bank.RetryIDs, transfers)
	for i, start := range starts {
		refusal := refusals[i]
		if start.IsZero() || refusal.Already.Before(start) || refusal.Reason != client.ReasonCancelled && r.takes(refusal.Reason) {
			continue
		}
		p := lines[i]
		p.attempt.Number--
		p.retryUnder(p.attempt)
		if p.refusal == nil { // otherwise Send refuses it again, with a better message
			r.applyKnown(p, &client.Known{Result: refusal})
		}
	}
	return err
}

// findTaken notes the unpaid lines that must be left to --retry; see markTaken.
func (r *Run) findTaken(ctx context.Context, lines []*line) error {
	unpaid := slices.DeleteFunc(slices.Clone(lines), (*line).isPaid)
	ids := make([]client.ID, len(unpaid))
	for i, p := range unpaid {
		ids[i] = p.firstID()
	}
	taken, err := r.bank.files.Taken(ctx, ids)
	for i := range taken {
		if taken[i] {
			r.plan.retries.old.taken.Add(unpaid[i].Line, "its original file has been run with --retry")
		}
	}
	return err
}

// findUndoneOriginal notes the lines of a rejected file that were undone, or whose original file was.
func (r *Run) findUndoneOriginal(ctx context.Context, lines, retries []*line) error {
	if err := r.findRefunded(ctx, retries); err != nil {
		return err
	}
	var open []*line
	var ids []client.ID
	for _, p := range slices.Concat(lines, retries) {
		switch {
		case !p.finishedAt.IsZero():
		case p.isRetry():
			open = append(open, p)
			ids = append(ids, p.firstID())
		case r.file.Origin.Batch != "":
			open = append(open, p)
			ids = append(ids, bank.NewFileBatch(r.file.Origin.Batch).ID(0))
		}
	}
	times, err := r.bank.files.UndoneAt(ctx, ids)
	for i, at := range times {
		if !at.IsZero() {
			r.plan.doubts.undone.refused.Add(open[i].Line, "its batch was undone on "+timeText(at))
		}
	}
	return err
}

// findRefunded notes the refunded retries that the user seems to want paid again: they have been
// edited, or run under a new batch. Merely repeating the command that paid them is no such sign.
func (r *Run) findRefunded(ctx context.Context, retries []*line) error {
	paid := slices.DeleteFunc(slices.Clone(retries), func(p *line) bool { return !p.isPaid() })
	starts, err := r.bank.files.StartTimes(ctx, r.batch, bank.RetryIDs, transfersOf(paid))
	if err != nil {
		return err
	}
	payments := make([]bank.PaidLine, len(paid))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(r.o.Concurrency)
	for i, p := range paid {
		payments[i] = p.payment()
		paidByBatch := !starts[i].IsZero() && !p.finishedAt.Before(starts[i])
		if paidByBatch && !p.replaced {
			continue
		}
		group.Go(func() error {
			// A refusal means that the payment cannot have refunds.
			if err := r.bank.files.ReadLeft(ctx, &payments[i]); !errors.Is(err, client.ErrRefused) {
				return err
			}
			return nil
		})
	}
	err = group.Wait()
	for i, p := range paid {
		if payments[i].Left.IsZero() {
			r.plan.doubts.undone.refunded.Add(p.Line, "its retry_id has paid "+r.describeStored(p, &p.transfer)+", and that was refunded")
		}
	}
	return err
}

// markTaken stops rejected files from paying under the chains that the run retries. Their lines
// are tied to the chains, while --retry may pay the same line under another. If lines are known to have
// moved, that also goes for the refused lines that the run leaves alone.
func (r *Run) markTaken(ctx context.Context) error {
	f := &r.plan.retries
	if !r.o.Retry || r.plan.open == 0 {
		return nil
	}
	ids := f.beyond
	moved := r.numbering != byGlobalID && (f.shifted || len(f.beyond) > 0 || f.unsent)
	for window, err := range windows(spooled(&r.plan.lines), WindowLines) {
		if err != nil {
			return err
		}
		for i := range window {
			p := &window[i]
			if p.attempt.Number > 0 && !p.isPaid() && !p.isRetry() && (moved || p.isAttempt()) {
				ids = append(ids, p.firstID())
			}
		}
		if err := r.markEach(ctx, ids, r.bank.files.MarkTaken); err != nil {
			return err
		}
		ids = nil
	}
	return nil
}

// standsForCorrection reports whether a line of an original file counts as paid, although a rejected
// file has paid something else under its chain. For that, it must be the line that was refused.
func (r *Run) standsForCorrection(p refusedChain) bool {
	if !p.paidByOldFile || p.first.Other != nil {
		return false
	}
	if p.chain.Blank && p.isInvalid() {
		r.plan.retries.edits.unstored = true
	} else if p.chain.Blank {
		r.plan.retries.old.unproven.Add(p.Line, "")
	}
	return true
}

// applyPaid replaces a line with the payment that its chain has made, so that reports and reversals
// have the money that moved.
func (r *Run) applyPaid(ctx context.Context, p *line, c *bank.Chain) {
	paid := c.Sent.Transfer
	paid.Currency = cmp.Or(paid.Currency, client.Currency(r.o.Topology.Currency.String()))
	if !p.matches(&paid) {
		names := r.bank.client.Names(ctx, paid.From, paid.To)
		p.From, p.To = names[paid.From], names[paid.To]
		p.EffectiveDate, p.Overdraw = paid.EffectiveDate, paid.Overdraw
		p.named = true
		p.replaced = true
		amount := r.host.Money(paid.Amount.String(), paid.Currency)
		r.plan.retries.old.replaced.Add(p.Line, human.Transfer(p.From, p.To, amount)+termsBeside(&paid, &p.transfer))
	}
	p.transfer, p.refusal = paid, nil
	r.plan.retries.old.paid++
	r.applyKnown(p, &client.Known{Result: *c.Sent})
}

// noteRetried says which lines count as paid although this batch may not have paid them.
func (r *Run) noteRetried() {
	f := &r.plan.retries.old
	if f.paid > 0 {
		r.host.Notef("already paid by a retry: %s", human.Plural(f.paid, "line"))
	}
	if f.replaced.Count > 0 {
		r.host.Tellf("paid in another form than this file has, and not paid again: %s. The first is %v",
			human.Plural(f.replaced.Count, "line"), &f.replaced.First[0])
	}
}

// isUnofferedTrial reports whether the batch's play money can be retried without the marker that
// markRetryIDs leaves out for it. That is so unless a rejected file without retry ids has been run.
func (r *Run) isUnofferedTrial(ctx context.Context) (bool, error) {
	if r.o.Topology.Currency != 0 || r.numbering.usesColumn() {
		return false, nil
	}
	known, err := r.bank.transfers.Probe(ctx, bank.NewFileBatch(nextAttempt(r.batch.Name)).ID(1))
	return err == nil && !bank.IsUsed(known[0]), err
}

// lookUpOrigin examines the batch that the first comment of a file without retry ids names.
func (r *Run) lookUpOrigin(ctx context.Context) (err error) {
	if origin := r.file.Origin.Batch; origin != "" && r.file.Retries == 0 {
		r.plan.retries.old.originHasID, err = r.bank.files.HasRetryIDs(ctx, bank.NewFileBatch(origin))
	}
	return err
}

// retryOriginal is the advice for a rejected file that cannot be paid.
const retryOriginal = "correct the lines in the original file instead, and run that with its --batch and --retry"

// checkRejectedFile refuses the lines of a rejected file that could also be paid in another way.
func (r *Run) checkRejectedFile() error {
	f, origin := &r.plan.retries.old, r.file.Origin.Batch
	switch printed := BatchName(nextAttempt(origin)); {
	case f.taken.Count > 0:
		r.summary.BadLines = ProblemLines(r.o.Name, f.taken.First)
		return exit.Usagef("%s of %s can no longer be paid from a rejected file; nothing was sent", human.Plural(f.taken.Count, "line"), r.o.Name).
			Steps(retryOriginal, "to pay the other lines of this file, delete the listed ones")
	case r.o.Again || r.plan.open == 0:
	case r.file.RetryWarning != "":
		return r.refuseRisk(exit.Usagef("%s", r.file.RetryWarning))
	case f.originHasID:
		return r.refuseRisk(exit.Usagef("this rejected file has no retry_id, and batch %s can retry its lines too, so they could be paid twice", origin).
			Hint(retryOriginal))
	case origin != "" && r.file.Retries == 0 && printed != r.batch.Name && !r.continues():
		return r.refuseRisk(exit.Usagef("this rejected file has no retry_id, so only batch %s knows which of its lines are paid", printed).
			Steps("to pay it, run: " + r.host.Command(printed)))
	}
	return nil
}

// unprovenText describes a line that may have been mistaken for another, or returns "".
func (r *Run) unprovenText() string {
	f := &r.plan.retries
	if f.old.unproven.Count == 0 || !f.edits.unlisted {
		return ""
	}
	return fmt.Sprintf("line %d counts as paid, because its id or position was refused and then retried. "+
		"But the retry paid something else, so this may be another payment, which is unpaid", f.old.unproven.First[0].Line)
}

// checkOriginal refuses an edited file in which a line of its rejected file may have moved.
func (r *Run) checkOriginal() error {
	f := &r.plan.retries
	text := r.unprovenText()
	if f.old.revived.Count > 0 && f.edits.unlisted && r.plan.open > 0 && !r.numbering.usesColumn() {
		text = fmt.Sprintf("batch %s refused line %d without storing it. If lines were inserted above it, a new line may be that one, "+
			"which a rejected file can pay too", r.batch.Name, f.old.revived.First[0].Line)
	}
	if text == "" {
		return nil
	}
	return r.refuseRisk(exit.Usagef("%s", text).
		Hint("restore the lines that batch %s has sent, as they were. Move all other lines to a file of their own", r.batch.Name))
}
