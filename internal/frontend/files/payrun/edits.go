package payrun

// This file refuses a run without Options.Retry whose refused lines were edited. Such a line may have
// moved to a place that was not sent yet, where continuing the batch would pay it unasked.

import (
	"context"

	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/text/human"
)

// edits is what a plan knows about changes to the refused lines that it does not retry.
type edits struct {
	lines payfile.Problems // they differ from the refusals that the bank has stored
	// unstored says that the bank has not stored some refused line, so only the file's digest can show
	// that it is still in its place.
	unstored bool
	sent     bank.PaymentsDigest // of the lines up to the last one that an earlier run has sent
	// unlisted says that the batch has run neither the file's payments nor those in sent. It is looked
	// up only if it matters.
	unlisted bool
}

// noteEdit examines a line that stays refused. differs says that it is not the stored refusal.
func (r *Run) noteEdit(p refusedChain, differs bool) {
	f := &r.plan.retries
	switch {
	case !p.chain.Blank && differs:
		f.edits.lines.Add(p.Line, r.describeChange(p.line, p.chain.Refusal))
	case !p.chain.Blank:
	case p.bar != barUnmarked:
		f.edits.unstored = true
	case !p.isInvalid():
		f.old.revived.Add(p.Line, "")
	}
}

// needsRetryIfEdited reports whether the digest must show that the refused lines are unchanged. A
// bank-wide id identifies its line by itself.
func (r *Run) needsRetryIfEdited() bool {
	f := &r.plan.retries
	return (f.edits.unstored || len(f.beyond) > 0 && f.unsent) && !r.o.Retry && !r.isPlayMoney() && r.numbering != byGlobalID
}

// lookUpEdited sets edits.unlisted.
func (r *Run) lookUpEdited(ctx context.Context) error {
	f := &r.plan.retries
	if !r.needsRetryIfEdited() && f.old.revived.Count+f.old.unproven.Count == 0 {
		return nil
	}
	digests := []bank.PaymentsDigest{r.plan.digest}
	if len(f.beyond) == 0 { // appending lines is no edit
		digests = append(digests, f.edits.sent)
	}
	for _, digest := range digests {
		place, err := r.bank.files.BatchesOfPayments(digest).Find(ctx, r.batch, r.numbering.column())
		if err != nil || place.Listed {
			return err
		}
	}
	f.edits.unlisted = true
	return nil
}

// checkEdited refuses a file whose digest shows an edit.
func (r *Run) checkEdited() error {
	if !r.plan.retries.edits.unlisted || !r.needsRetryIfEdited() {
		return nil
	}
	return exit.Usagef("%s has changed since batch %s refused some of its lines; nothing was sent", r.o.Name, r.batch.Name).
		Steps(r.editedAdvice())
}

// refuseCorrected returns the error for edits.lines.
func (r *Run) refuseCorrected() error {
	lines := &r.plan.retries.edits.lines
	r.summary.BadLines = ProblemLines(r.o.Name, lines.First)
	if r.isCasual() {
		return r.refuseEdited()
	}
	return exit.Usagef("%s has changed since batch %s refused %s; nothing was sent", r.o.Name, r.batch.Name, human.Plural(lines.Count, "line")).
		Steps(r.editedAdvice())
}

// editedAdvice returns the step that pays corrected lines, and none of the others again.
func (r *Run) editedAdvice() string {
	if r.o.Retry { // only the order of a history has kept it from taking them
		return r.retryAdvice(true)
	}
	return "to pay the refused lines as they are now, unless you have paid them in another way, run: " + r.host.RetryCommand(false)
}
