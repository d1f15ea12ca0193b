package payrun

import (
	"cmp"
	"context"
	"fmt"
	"iter"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// placesAfterEnd is how many positions after the file's last line are looked up at least. If the batch
// has a transfer at such a position, lines were removed from the file, and other lines have moved. A
// batch with a longer file records its length.
const placesAfterEnd = 1000

// Check checks every line against the bank, and finds out what earlier runs of the batch did. It
// sends nothing. A line that already has an outcome will not be sent again. If a line's id belongs
// to a different transfer, the file was changed in a part that is already paid. Check then fails,
// because all later lines may have moved.
func (r *Run) Check(ctx context.Context) error {
	var number numbering
	var lookUpErr, err error
	if r.summary.Total > 0 {
		if number, lookUpErr, err = r.chooseNumbering(ctx); err != nil {
			return err
		}
	}
	err = r.findPlan(ctx, number, lookUpErr)
	if err == nil {
		err = r.replanIfUsed(ctx)
	}
	if err == nil {
		err = r.replanIfHistory(ctx)
	}
	if err == nil && r.plan.lookUpErr == nil && r.plan.bad.Count == 0 {
		r.plan.lookUpErr = r.findRepeats(ctx)
	}
	switch {
	case ctx.Err() != nil:
		return exit.Errorf(exit.CodeInterrupted, "interrupted while looking up batch %s; nothing was sent", r.batch.Name)
	case err != nil:
		e := exit.From(err)
		e.Err.Message += "; nothing was sent"
		return e
	case r.plan.bad.Count > 0:
		return BadLines(r.o.Name, &r.plan.bad, r.summary)
	case r.plan.lookUpErr != nil:
		e := exit.From(r.plan.lookUpErr)
		if !r.mayGoUnchecked() || e.Code != exit.Unavailable {
			return r.lookUpFailed(ctx, e)
		}
		if r.numberingsDiffer() && r.maybeMigrated(ctx) {
			r.summary.AlreadyCommitted, r.summary.AlreadyAborted = 0, 0
			e.Err.Message = fmt.Sprintf("nothing was sent: raftbank 0.1 may have sent batch %s with other ids, and that cannot be checked: %s",
				r.batch.Name, e.Err.Message)
			return e
		}
		// With the same ids as before, nothing is applied twice.
	}
	if err := r.checkBegun(ctx); err != nil {
		return err
	}
	switch {
	case r.plan.doubtful.Count > 0:
		return r.refuseDoubtful()
	case r.plan.garbled.Count > 0:
		r.summary.BadLines = ProblemLines(r.o.Name, r.plan.garbled.First)
		return r.garbledError("; nothing was sent")
	case r.plan.used.Count > 0:
		return r.refuseUsed()
	case r.plan.cancelled.Count > 0:
		return r.refuseCancelled()
	case r.file.DateDoubt != nil && r.plan.done < r.summary.Total:
		return exit.Usagef("%s: %v. Nothing was sent", r.o.Name, r.file.DateDoubt)
	case r.plan.badTerms.Count > 0:
		return BadLines(r.o.Name, &r.plan.badTerms, r.summary)
	case r.plan.changed.Count > 0:
		return r.refuseChanged(ctx)
	case r.plan.retries.edits.lines.Count > 0:
		return r.refuseCorrected()
	}
	r.listZeros()
	return nil
}

// CheckRights refuses a file of which the token could send only a part. Call it after Check.
func (r *Run) CheckRights() error {
	denied := &r.plan.denied
	if denied.Count == 0 {
		return nil
	}
	return exit.Errorf(client.CodeUnauthorised, "the token does not permit %s of %s, so nothing was sent: %v",
		human.Plural(denied.Count, "line"), r.o.Name, &denied.First[0])
}

// findPlan calls makePlan. If the plan does not match what the batch has already sent, it tries
// again with ids derived from line numbers.
func (r *Run) findPlan(ctx context.Context, number numbering, lookUpErr error) error {
	err := r.makePlan(ctx, number, lookUpErr)
	if err == nil && r.plan.lookUpErr == nil && r.plan.bad.Count == 0 && !r.plan.matches() && r.numberingsDiffer() {
		err = r.tryLineNumbers(ctx)
	}
	if err == nil && r.plan.lookUpErr == nil && r.plan.bad.Count == 0 {
		r.plan.lookUpErr = cmp.Or(r.lookUpEdited(ctx), r.lookUpOrigin(ctx))
	}
	return err
}

// lookUp records the outcomes that the bank already has for lines.
func (r *Run) lookUp(ctx context.Context, all []*line) error {
	var lines, retries []*line
	for _, p := range all {
		if p.isRetry() {
			retries = append(retries, p)
		} else {
			lines = append(lines, p)
		}
	}
	if err := r.lookUpRetries(ctx, retries); err != nil {
		return err
	}
	if err := r.keepEarlierIDs(ctx, lines); err != nil {
		return err
	}
	var globalIDs []string
	if r.o.GlobalIDs && r.numbering != byGlobalID { // the batch is numbered by position
		for _, p := range lines {
			globalIDs = append(globalIDs, p.ID) // identify has checked it
		}
	}
	transfers := transfersOf(lines)
	known, err := r.bank.files.Earlier(ctx, transfers, globalIDs)
	if err != nil {
		return err
	}
	terms := func(i int) []bank.Terms { return lines[i].earlierTerms(&known[i].Other.Transfer) }
	if err := r.bank.files.EarlierTerms(ctx, transfers, known, terms); err != nil {
		return err
	}
	if err := r.applyOwn(ctx, lines, transfers, known); err != nil {
		return err
	}
	if err := r.findGarbledIDs(ctx, lines, known); err != nil || r.reversing {
		return err
	}
	r.notePaid(lines, known)
	if err := cmp.Or(r.findSampled(ctx, lines), r.findStillPaid(ctx, lines)); err != nil {
		return err
	}
	return cmp.Or(r.findUsedIDs(ctx, lines, known), r.findUndone(ctx, lines, retries), r.compareTexts(ctx, lines))
}

func transfersOf(lines []*line) []client.Transfer {
	transfers := make([]client.Transfer, len(lines))
	for i, p := range lines {
		transfers[i] = p.transfer
	}
	return transfers
}

// lookUpGaps counts the transfers that the batch has sent under numbers that no line has.
func (r *Run) lookUpGaps(ctx context.Context, numbers iter.Seq[int]) error {
	var ids []client.ID
	ask := func() error {
		known, err := r.bank.transfers.Probe(ctx, ids...)
		var refused []bank.Attempt
		for i := range known {
			r.plan.retries.begun = r.plan.retries.begun || bank.IsUsed(known[i])
			if cmp.Or(known[i].Other, &known[i].Result).Outcome == client.Aborted {
				refused = append(refused, bank.Attempt{First: ids[i]})
			}
			if other := known[i].Other; other != nil && other.Transfer.From != 0 {
				r.plan.unmatched++
				if other.Outcome != client.Aborted {
					r.plan.removed++
				}
			}
		}
		ids = ids[:0]
		return cmp.Or(err, r.followGaps(ctx, refused))
	}
	for n := range numbers {
		ids = append(ids, r.batch.ID(n))
		if len(ids) == WindowLines {
			if err := ask(); err != nil {
				return err
			}
		}
	}
	return ask()
}

// idsNeedLookUp reports whether the ids of the lines depend on answers of the bank.
func (r *Run) idsNeedLookUp() bool { return r.file.HasIDs || r.file.Retries > 0 || r.o.Retry }

// mayGoUnchecked reports whether the lines may be sent without the answer of every cluster. The user
// of Options.Unchanged vouches that each id has only ever had this content, and the demo has no real
// money.
func (r *Run) mayGoUnchecked() bool { return (r.o.Unchanged || r.o.Demo) && !r.idsNeedLookUp() }

// lookUpFailed returns the error for a batch whose earlier runs could not be looked up.
func (r *Run) lookUpFailed(ctx context.Context, e *exit.Error) error {
	r.summary.AlreadyCommitted, r.summary.AlreadyAborted = 0, 0 // the counts are incomplete
	if e.Err.Cause == client.CauseNoServer && r.noClusterAnswers(ctx) {
		e.Err.Message += "; nothing was sent"
		return e
	}
	why := fmt.Sprintf("part of batch %s may already have been paid and this cannot be checked", r.batch.Name)
	if r.o.Again {
		why = "a new batch starts only if every cluster answers"
	}
	if r.o.Unchanged && r.idsNeedLookUp() && e.Code == exit.Unavailable {
		why = "a retry or a file with an id column needs every cluster, even with --unchanged"
	}
	e.Err.Message = fmt.Sprintf("nothing was sent, because %s: %s", why, e.Err.Message)
	if e.Code != exit.Unavailable {
		return e
	}
	if r.o.InShell && e.Err.Hint == "" && e.Err.Shard != 0 {
		e.Err.Hint = r.host.RestartAdvice(e.Err.Shard)
	}
	next := r.uncheckedAdvice()
	if next == "" {
		return e
	}
	if e.Err.Hint != "" {
		next = e.Err.Hint + ". Alternatively, " + next
	}
	return e.Hint("%s", next)
}

func (r *Run) noClusterAnswers(ctx context.Context) bool {
	answered, _ := r.bank.transfers.AbsentSomewhere(ctx, client.NewID()) // after an error no cluster is up
	return !answered
}

// uncheckedAdvice says how to send a file whose earlier runs cannot be looked up, or returns "" if that
// should not be suggested.
func (r *Run) uncheckedAdvice() string {
	switch {
	case r.idsNeedLookUp():
		return ""
	case r.o.BatchGiven || r.o.Again:
		return fmt.Sprintf("if %s is new, or is unchanged and has run only as batch %s, you can send it anyway: %s --unchanged",
			r.o.Name, r.batch.Name, r.resumeCommand())
	case r.o.InShell && r.isPlayMoney():
		return "if this file has never run, add --unchanged"
	}
	// Founding accounts with a currency can hold real money, and without --batch the user may have
	// forgotten the name under which the file was paid.
	return ""
}

// applyKnown records what the bank knows under a line's id. If that is a different transfer, it
// adds the difference to plan.changed.
func (r *Run) applyKnown(p *line, known *client.Known) {
	if cmp.Or(known.Other, &known.Result).Outcome == client.Aborted && r.skips(p) && !r.reversing {
		return
	}
	if known.Other != nil {
		r.noteChanged(p, known.Other)
		return
	}
	switch known.Result.Outcome {
	case client.Committed:
		r.summary.AlreadyCommitted++
		r.plan.batchPaid.Add(r.currency(p), p.transfer.Amount.Big())
	case client.Aborted:
		r.summary.AlreadyAborted++
		t := r.host.Describe(p.withOwnReason(known.Result), p.named)
		if t.Reason == client.ReasonNoAccount && !p.missing() && p.refusal == nil {
			t.Detail = "refused earlier, because the line was then invalid or named an account that did not exist"
			t.Error.Detail = t.Detail
		}
		p.refused = &t
	default:
		return
	}
	p.finishedAt = known.Result.Already
	r.plan.done++
	if p.finishedAt.After(r.plan.last) && !p.isRetry() {
		r.plan.last = p.finishedAt
	}
}

// noteEarlierRuns reports how many lines are new, if earlier runs have finished some.
func (r *Run) noteEarlierRuns() {
	done, refused := r.summary.AlreadyCommitted, r.summary.AlreadyAborted
	if done+refused == 0 {
		return
	}
	text := fmt.Sprintf("%s new, %s already done", human.Count(r.linesLeft()), human.Count(done))
	if refused > 0 {
		text += fmt.Sprintf(", %s previously refused", human.Count(refused))
	}
	if r.plan.invalid > 0 {
		text += fmt.Sprintf(", %s invalid", human.Count(r.plan.invalid))
	}
	r.host.Notef("%s", text)
}

// linesLeft returns the number of valid lines that have no outcome.
func (r *Run) linesLeft() int { return r.summary.Total - r.plan.done - r.plan.invalid }
