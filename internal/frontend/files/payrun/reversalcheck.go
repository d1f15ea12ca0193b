package payrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
	"raftbank/internal/text/spool"
)

// Check finds out what the run paid, and what is left of each payment. It sends nothing. It fails
// if the file and the flags do not identify one run that paid something.
func (v *Reversal) Check(ctx context.Context) error {
	defer v.run.host.Progress("")
	err := v.findRun(ctx)
	if err == nil {
		err = v.survey(ctx)
	}
	if err == nil {
		err = v.checkMatch()
	}
	if err == nil {
		err = v.checkLaterBatch(ctx)
	}
	switch {
	case ctx.Err() != nil:
		return exit.Errorf(exit.CodeInterrupted, "interrupted while looking up batch %s; nothing was reversed", v.o.Batch)
	case err != nil:
		e := exit.From(err)
		e.Err.Message += "; nothing was reversed"
		return e
	}
	if text := v.run.unprovenText(); text != "" {
		v.run.host.Warnf(report.WarnMovedLines, "%s. This command reverses what the retry paid", text)
	}
	if v.early > 0 {
		v.run.host.Warnf(report.WarnDates, "with --effective-date %s, the reversal of %s is dated before the payment", v.o.Terms.EffectiveDate, human.Plural(v.early, "line"))
	}
	if v.unsent > 0 {
		v.run.host.Warnf(report.WarnUnfinished, "batch %s has not sent %s. If file-transfer is still running, stop it and repeat this command",
			v.o.Batch, human.Plural(v.unsent, "line"))
	}
	return nil
}

// findRun gives every line the id with which the batch would send it, and looks these up.
func (v *Reversal) findRun(ctx context.Context) error {
	r := v.run
	if r.summary.Total == 0 {
		return exit.Usagef("%s has no transfers", r.o.Name)
	}
	number, lookUpErr, mismatch := r.chooseNumbering(ctx)
	switch {
	case lookUpErr != nil:
		return lookUpErr
	case mismatch != nil:
		how := map[numbering]string{byPlace: "with an id column", byFileID: "with --global-ids", byGlobalID: "without --global-ids"}[number]
		return exit.Usagef("batch %s was sent %s", r.batch.Name, how).Hint("use the same file and flags as for file-transfer")
	case number == byGlobalID && r.marked.IsZero(): // the ids alone do not say which run paid them
		return exit.Usagef("the bank has no record of a batch %s with --global-ids", r.batch.Name).Hint("%s", nameTheBatch)
	case number == byFileID && r.marked.IsZero():
		return exit.Usagef("the bank has no record of a batch %s", r.batch.Name).Hint("%s", nameTheBatch)
	}
	if err := r.findPlan(ctx, number, nil); err != nil || r.plan.lookUpErr != nil {
		return cmp.Or(err, r.plan.lookUpErr)
	}
	switch {
	case r.plan.bad.Count > 0:
		v.summary.BadLines = ProblemLines(r.o.Name, r.plan.bad.First)
		return exit.Usagef("%s in %s", human.Plural(r.plan.bad.Count, "bad line"), r.o.Name)
	case r.plan.doubtful.Count > 0:
		v.summary.BadLines = ProblemLines(r.o.Name, r.plan.doubtful.First)
		return exit.Usagef("%s of %s may or may not have been paid, because an earlier version shortened such ids", human.Plural(r.plan.doubtful.Count, "line"), r.o.Name).
			Hint("check the payees' history. If the listed lines were all sent, run: %s --earlier-ids", r.resumeCommand())
	case r.plan.garbled.Count > 0:
		v.summary.BadLines = ProblemLines(r.o.Name, r.plan.garbled.First)
		return r.garbledError("")
	}
	v.summary.NotInFile = r.plan.removed
	return nil
}

const nameTheBatch = "give the batch name that file-transfer printed with --batch NAME, and the same file and flags"

// checkMatch refuses a file that has no payment in the batch. If the user did not name the batch,
// it also refuses one that is not exactly what the batch sent: next month's payroll has the same
// file name and mostly the same lines, but was paid under another batch name.
func (v *Reversal) checkMatch() error {
	r := v.run
	switch {
	case v.paid == 0 && r.plan.swapped > 0:
		v.summary.BadLines = ProblemLines(r.o.Name, r.plan.changed.First)
		return exit.Usagef("batch %s sent %s of %s in the opposite direction", r.batch.Name, human.Plural(r.plan.swapped, "line"), r.o.Name).Hint("%s", r.directionHint())
	case v.paid == 0:
		v.summary.BadLines = ProblemLines(r.o.Name, r.plan.changed.First)
		return exit.Usagef("batch %s paid no line of %s (changed lines: %s, refused: %s, not sent: %s)", r.batch.Name, r.o.Name,
			human.Count(r.plan.changed.Count), human.Count(v.summary.Refused), human.Count(v.summary.NotSent)).Hint("%s", nameTheBatch)
	case !r.o.BatchGiven && (!r.plan.matches() || v.unsent > 0):
		return exit.Usagef("%s is not exactly what batch %s sent (changed lines: %s, not sent: %s, removed: %s), so it may have been paid under another batch name",
			r.o.Name, r.batch.Name, human.Count(r.plan.changed.Count), human.Count(v.unsent), human.Count(r.plan.unmatched)).
			Hint("name the batch with --batch. To see what this one paid, run: %s --dry-run", r.resumeCommand())
	}
	return nil
}

// checkLaterBatch asks for the batch's name if a later batch has run a file of the same name, which
// may well have had the same payments.
func (v *Reversal) checkLaterBatch(ctx context.Context) error {
	r := v.run
	if r.o.BatchGiven || r.isTrial() || r.o.GlobalIDs || r.onlyRetries() {
		return nil
	}
	place, err := r.bank.files.BatchesOfName(r.o.OwnName).Find(ctx, r.batch, r.numbering.column())
	if err != nil || place.Other.IsZero() {
		return err
	}
	return exit.Usagef("another batch ran a file named %s on %s, so --batch must say which one to undo", r.o.OwnName, timeText(place.Other)).Steps(
		"to undo that run, add the --batch that it had",
		fmt.Sprintf("to undo the earlier batch, which ran on %s, run: %s", timeText(r.plan.last), r.resumeCommand()))
}

// survey fills open with the lines' payments, and counts the other lines.
func (v *Reversal) survey(ctx context.Context) error {
	seen := 0
	for window, err := range windows(spooled(&v.run.plan.lines), WindowLines) {
		if err != nil {
			return err
		}
		var lines []*line
		for i := range window {
			if window[i].Place > 0 {
				lines = append(lines, &window[i])
			}
		}
		payments, err := v.paymentsOf(ctx, lines)
		if err != nil {
			return err
		}
		if err := v.readRefunds(ctx, payments); err != nil {
			return err
		}
		if err := v.findFailedUndos(ctx, payments); err != nil {
			return err
		}
		for _, p := range payments {
			if err := v.chooseTerms(ctx, p); err != nil {
				return err
			}
		}
		if err := keep(&v.open, payments); err != nil {
			return err
		}
		seen += len(lines)
		v.run.host.Progress(fmt.Sprintf("looked up the refunds of %s of %s", human.Count(seen), human.Plural(v.summary.Total, "line")))
	}
	return nil
}

// paymentsOf returns the payments under the ids of some lines, and counts the lines that have none.
func (v *Reversal) paymentsOf(ctx context.Context, lines []*line) (payments []*payment, err error) {
	var ids []client.ID
	for _, p := range lines {
		if !p.isPaid() {
			if p.attempt.Number > 0 { // a retry may be in progress
				p.transfer.ID = p.attempt.ID()
			}
			ids = append(ids, p.transfer.ID)
		}
	}
	probed, err := v.bank.transfers.Probe(ctx, ids...) // tells an unfinished transfer from an unused id
	if err != nil {
		return nil, err
	}
	foreign, err := v.paidByOtherRuns(ctx, lines)
	if err != nil {
		return nil, err
	}
	for _, p := range lines {
		var known client.Known
		if !p.isPaid() {
			known, probed = probed[0], probed[1:]
		}
		switch {
		case known.Other != nil && known.Other.Outcome != client.Aborted:
			payments = append(payments, v.unmatched(ctx, p, known.Other))
		case p.refused != nil || p.attempt.Number > p.Retry.Attempt && !p.isPaid() || bank.IsUsed(known):
			v.summary.Refused++
			first := p.firstID()
			if err := v.refused.Add(spool.Record(nil).Text(string(first[:]))); err != nil {
				return nil, err
			}
		case p.finishedAt.IsZero():
			v.summary.NotSent++
			if (p.refusal == nil || p.missing()) && !v.run.skips(p) {
				v.unsent++
			}
		default:
			paid := v.paymentOf(p, &p.transfer, p.finishedAt)
			if foreign[p] {
				paid.reason, paid.detail = reasonOtherRun, "its id was paid outside batch "+v.o.Batch
			}
			payments = append(payments, paid)
		}
	}
	return payments, nil
}

func (v *Reversal) paymentOf(p *line, t *client.Transfer, committed time.Time) *payment {
	return &payment{
		Key: p.transfer.ID, From: t.From, To: t.To, Left: t.Amount,
		line: p.Line, lineID: p.ID, reference: p.Reference, payer: p.From, payee: p.To,
		currency: cmp.Or(t.Currency, client.Currency(v.o.Topology.Currency.String())), committedNs: committed.UnixNano(), date: t.EffectiveDate,
	}
}

// unmatched returns the payment under the id of a line that the plan did not find committed.
func (v *Reversal) unmatched(ctx context.Context, p *line, recorded *client.Result) *payment {
	t := &recorded.Transfer
	paid := v.paymentOf(p, t, recorded.Already)
	names := v.bank.client.Names(ctx, t.From, t.To)
	paid.payer, paid.payee = names[t.From], names[t.To]
	paid.reason, paid.detail = reasonDiffers, "the file now has "+human.Transfer(p.From, p.To, p.Amount.String())+termsBeside(&p.transfer, t)
	if recorded.Outcome == "" || sameTransfer(t, &p.transfer) && v.run.plan.changed.Count == 0 {
		// It is unfinished, or has committed since the plan was made. Resolving it could complete
		// it, so it is left to the bank.
		paid.reason, paid.detail = reasonInDoubt, "the payment was still in progress"
	}
	return paid
}

func sameTransfer(a, b *client.Transfer) bool {
	return a.From == b.From && a.To == b.To && a.Amount == b.Amount && len(a.And) == len(b.And) && a.EffectiveDate == b.EffectiveDate && a.Overdraw == b.Overdraw
}

// paidByOtherRuns finds the lines that the batch skipped, because their shared ids or retry ids
// had been paid before it started.
func (v *Reversal) paidByOtherRuns(ctx context.Context, lines []*line) (map[*line]bool, error) {
	r, foreign := v.run, map[*line]bool{}
	shared := map[bank.IDColumn][]*line{}
	for _, p := range lines {
		switch {
		case !p.isPaid():
		case p.isRetry():
			shared[bank.RetryIDs] = append(shared[bank.RetryIDs], p)
		case r.numbering.isShared():
			shared[r.numbering.column()] = append(shared[r.numbering.column()], p)
		case r.o.GlobalIDs:
			foreign[p] = p.firstID() != r.batch.ID(r.numbering.of(p))
		}
	}
	for column, paid := range shared {
		starts, err := v.bank.files.StartTimes(ctx, r.batch, column, transfersOf(paid))
		if err != nil {
			return nil, err
		}
		for i, start := range starts {
			neverStarted := column == bank.RetryIDs && start.IsZero()
			foreign[paid[i]] = neverStarted || paid[i].finishedAt.Before(start)
		}
	}
	return foreign, nil
}

// readRefunds reads what is left of some payments, concurrently.
func (v *Reversal) readRefunds(ctx context.Context, payments []*payment) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	runSchedule(ctx, newSchedule(make([]job, len(payments)), true), v.o.Concurrency, func(i int) (_ client.Result) {
		p := payments[i]
		if p.reason == reasonInDoubt {
			return
		}
		switch err := v.bank.files.ReadLeft(ctx, &p.PaidLine); {
		case err == nil:
		case !errors.Is(err, client.ErrRefused):
			stop(err)
		case p.reason == "":
			p.fail(err)
		}
		return
	}, func(i int, _ client.Result) {
		p := payments[i]
		if p.reason != reasonDiffers {
			v.paid++
		}
		if p.Left.IsZero() {
			v.summary.AlreadyReversed++
		} else if p.reason == "" {
			v.pending++
		}
	})
	return context.Cause(ctx)
}
