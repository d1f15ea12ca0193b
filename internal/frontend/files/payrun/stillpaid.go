package payrun

// This file keeps a corrected file from paying a line whose reversal has failed; see bank.FailedUndo.

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// findStillPaid notes the lines of a window that a failed reversal has left paid.
func (r *Run) findStillPaid(ctx context.Context, lines []*line) error {
	if !r.guardsCopies() || r.continues() {
		return nil
	}
	var undos []bank.Undo
	var asked []*line
	for _, p := range lines {
		line := bank.Undo{From: p.transfer.From, To: p.transfer.To, Reference: p.Reference}
		for _, u := range line.Forms(p.ID) {
			undos = append(undos, u)
			asked = append(asked, p)
		}
	}
	records, err := r.bank.files.FailedUndos(ctx, undos, r.o.Now())
	noted := map[*line]bool{}
	for _, u := range records {
		p := asked[u.Index]
		// Without a reference, a new id is all that can show a new payment.
		isNew := r.numbering == byFileID && p.Reference == ""
		if isNew || noted[p] || r.skips(p) {
			continue
		}
		noted[p] = true
		r.plan.doubts.undone.stillPaid.Add(p.Line, fmt.Sprintf("%s is still paid, because the reversal of an earlier payment from %s failed on %s", p.To, p.From, timeText(u.At)))
	}
	return err
}

// checkStillPaid refuses a new batch with such lines, even with --again: its user has undone the
// earlier batch, and so expects each line to be paid once.
func (r *Run) checkStillPaid() error {
	lines := &r.plan.doubts.undone.stillPaid
	if lines.Count == 0 || r.continues() {
		return nil
	}
	r.summary.BadLines = ProblemLines(r.o.Name, lines.First)
	return exit.Usagef("%s has %s that an undone batch has left paid; nothing was sent", r.o.Name, human.Plural(lines.Count, "line")).Steps(
		"to pay the other lines, delete the listed ones, and transfer any difference by hand",
		"to pay the whole file, first repeat the undo of that batch until it has reversed those payments",
		"if a listed line is a new payment, give it a reference, and an id if it has one, that the undone one did not have")
}

func (p *payment) undos() []bank.Undo {
	return bank.Undo{Payment: p.Key, From: p.From, To: p.To, Reference: p.reference}.Forms(p.lineID)
}

// findFailedUndos notes the records that earlier reversals have opened for some payments.
func (v *Reversal) findFailedUndos(ctx context.Context, payments []*payment) error {
	var undos []bank.Undo
	for _, p := range payments {
		undos = append(undos, p.undos()...)
	}
	records, err := v.bank.files.FailedUndos(ctx, undos, v.o.Now())
	for _, u := range records {
		if u.Own {
			v.failedBefore = append(v.failedBefore, u)
		}
	}
	return err
}

// recordFailedUndos closes the records of payments that are now reversed, and then opens one for
// each that is not. In that order, a record that two payments share is replaced if one is left.
func (v *Reversal) recordFailedUndos(ctx context.Context) error {
	if v.run.isTrial() || v.o.GlobalIDs {
		return nil
	}
	left := map[bank.Undo]bool{}
	for f, err := range v.open.All() {
		if err != nil {
			return err
		}
		p := parsePayment(f)
		for _, u := range p.undos() {
			left[u] = true
		}
	}
	reversed := slices.DeleteFunc(v.failedBefore, func(u bank.FailedUndo) bool { return left[u.Undo] })
	if err := v.run.markEach(ctx, reversed, v.bank.files.CloseFailedUndo); err != nil {
		return err
	}
	return v.run.markEach(ctx, slices.Collect(maps.Keys(left)), func(ctx context.Context, u bank.Undo) error {
		return v.bank.files.RecordFailedUndo(ctx, u, v.o.Now())
	})
}
