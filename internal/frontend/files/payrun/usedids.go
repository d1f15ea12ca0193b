package payrun

// This file finds the lines whose ids another batch has used. Such a file is most likely a corrected
// copy, but its ids may also just number the rows, so the user must say which.

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/text/human"
)

// findUsedIDs examines a window's lines, once they have been looked up.
func (r *Run) findUsedIDs(ctx context.Context, lines []*line, known []client.Known) error {
	if !r.numbering.usesColumn() {
		return nil
	}
	var unused, early, paid []*line
	var payments []bank.PaidLine
	for i, p := range lines {
		use := cmp.Or(known[i].Other, &known[i].Result)
		if !bank.IsUsed(known[i]) && p.attempt.Number > 0 { // an invalid line's look-up finds no refusal
			use = &client.Result{Outcome: client.Aborted}
		}
		switch {
		case !bank.IsUsed(known[i]) && p.attempt.Number == 0, p.isAttempt() && !p.isPaid() && !r.marked.IsZero():
			unused = append(unused, p)
		case r.numbering != byFileID: // such a batch skips what others have paid, or shares no ids
		case r.marked.IsZero():
			r.noteUsed(p, use)
			if use.Outcome == client.Committed {
				t := &use.Transfer
				paid = append(paid, p)
				payments = append(payments, bank.PaidLine{Key: t.ID, From: t.From, To: t.To, Left: t.Amount})
			}
		case p.isPaid() && p.finishedAt.Before(r.marked):
			early = append(early, p)
		}
	}
	if err := r.noteReversed(ctx, paid, payments); err != nil {
		return err
	}
	// The clocks of the clusters differ, so only a payment's own can show that it preceded the batch.
	starts, err := r.bank.files.StartTimes(ctx, r.batch, bank.FileIDs, transfersOf(early))
	if err != nil {
		return err
	}
	for i, p := range early {
		if p.finishedAt.Before(starts[i]) {
			r.noteUsed(p, &client.Result{})
		}
	}
	return cmp.Or(r.findUsedOtherwise(ctx, unused), r.findSeen(ctx, unused))
}

// findSeen finds the lines of a new batch whose ids a batch with ids of its own has sent.
func (r *Run) findSeen(ctx context.Context, lines []*line) error {
	if r.numbering != byFileID || !r.marked.IsZero() {
		return nil
	}
	ids := make([]client.ID, len(lines))
	for i, p := range lines {
		ids[i] = bank.SeenMarker(payfile.Key(p.ID))
	}
	markers, err := r.bank.transfers.Probe(ctx, ids...)
	for i := range markers {
		if bank.IsUsed(markers[i]) {
			r.plan.exposure.vague = true
			r.plan.used.Add(lines[i].Line, fmt.Sprintf("the id %s was sent on %s", human.Quote(lines[i].ID), markers[i].Result.When()))
		}
	}
	return err
}

// markSeen records the ids that only this batch has, if it has ids of its own. Without that, a later
// batch would take them for new.
func (r *Run) markSeen(ctx context.Context) error {
	if r.numbering != byBatchID || r.isRejectedFile() {
		return nil
	}
	for window, err := range windows(spooled(&r.plan.lines), WindowLines) {
		if err != nil {
			return err
		}
		var ids, missing []client.ID
		for i := range window {
			if window[i].finishedAt.IsZero() {
				key := payfile.Key(window[i].ID)
				ids = append(ids, bank.FileID(key), bank.SeenMarker(key))
			}
		}
		known, err := r.bank.transfers.Probe(ctx, ids...)
		for i := 0; i < len(known); i += 2 {
			if !bank.IsUsed(known[i]) && !bank.IsUsed(known[i+1]) {
				missing = append(missing, ids[i+1])
			}
		}
		if err := cmp.Or(err, r.markEach(ctx, missing, r.cancel)); err != nil {
			return err
		}
	}
	return nil
}

func (r *Run) cancel(ctx context.Context, id client.ID) error {
	_, err := r.bank.transfers.Cancel(ctx, id)
	return err
}

// findUsedOtherwise finds the lines that were sent with --global-ids if this run lacks that flag, or the
// other way round. The accounts must agree, because `transfer --id 1` says nothing about a file's row 1.
// It also finds the lines whose bank-wide ids were cancelled.
//
// A batch with ids of its own is meant to pay used ids again, so what preceded it does not count. A
// cancellation does, unless the id is a number, which every month's file may have.
func (r *Run) findUsedOtherwise(ctx context.Context, lines []*line) error {
	if r.o.Again && r.o.GlobalIDs {
		return nil
	}
	var ids []client.ID
	var asked []*line
	for _, p := range lines {
		id, invalid := client.TransferID(p.ID)
		if r.o.GlobalIDs {
			id = bank.FileID(payfile.Key(p.ID))
		}
		if invalid == nil && p.refusal == nil && !r.skips(p) {
			ids = append(ids, id)
			asked = append(asked, p)
		}
	}
	known, err := r.bank.transfers.Probe(ctx, ids...)
	var starts []time.Time
	if err == nil && r.numbering == byBatchID {
		starts, err = r.bank.files.StartTimes(ctx, r.batch, bank.BatchIDs, transfersOf(asked))
	}
	if err != nil {
		return err
	}
	for i, k := range known {
		p, at := asked[i], cmp.Or(k.Other, &k.Result).Already
		precedes := r.numbering == byBatchID && (starts[i].IsZero() || !at.IsZero() && at.Before(starts[i]))
		switch {
		case precedes && (k.Other != nil || bank.IsRowNumber(p.ID)):
		case k.Other != nil && k.Other.Transfer.From == p.transfer.From && k.Other.Transfer.To == p.transfer.To:
			r.plan.exposure.vague = true
			r.noteUsed(p, k.Other)
		case k.Result.Reason == client.ReasonCancelled && !r.o.GlobalIDs:
			r.plan.cancelled.Add(p.Line, fmt.Sprintf("the id %s was cancelled on %s", human.Quote(p.ID), k.Result.When()))
		}
	}
	return nil
}

// noteUsed adds a line to plan.used. use is what the bank has under its id, unless the line is paid.
func (r *Run) noteUsed(p *line, use *client.Result) {
	what := "is being paid"
	switch {
	case p.isPaid():
		what = "was paid on " + timeText(p.finishedAt)
	case use.Outcome == client.Committed:
		what = "was paid on " + use.When()
	case use.Outcome == client.Aborted:
		what = "was refused"
		if when := use.When(); when != "" {
			what += " on " + when
		}
	}
	r.plan.used.Add(p.Line, fmt.Sprintf("the id %s %s", human.Quote(p.ID), what))
}

// replanIfUsed makes another plan for a new batch whose ids are used, if that can continue.
func (r *Run) replanIfUsed(ctx context.Context) error {
	if r.numbering != byFileID || !r.marked.IsZero() || r.plan.used.Count+r.plan.garbled.Count == 0 || r.plan.lookUpErr != nil {
		return nil
	}
	// A concurrent run of this batch may have used them. It has then marked the batch before.
	number, lookUpErr, err := r.chooseNumbering(ctx)
	switch {
	case err != nil:
		return err
	case lookUpErr != nil, !r.marked.IsZero():
		return r.findPlan(ctx, number, lookUpErr)
	case r.o.Again && r.started == "":
		return r.findPlan(ctx, byBatchID, nil)
	}
	return nil
}

// refuseUsed returns the error for the lines in plan.used.
func (r *Run) refuseUsed() error {
	if err := r.checkChangedIDs(); err != nil {
		return err
	}
	r.summary.BadLines = ProblemLines(r.o.Name, r.plan.used.First)
	others := "to pay only the other lines, delete the listed ones"
	// Releases up to 0.10.0 did not record their ids for other batches, so the list may be incomplete.
	if at := cmp.Or(r.repeats.samePayments, r.repeats.named); !at.IsZero() {
		others = "the other lines may have been paid too, because another batch ran a file with the same payers, payees and amounts on " + timeText(at)
	}
	if line := r.plan.doubts.undone.reversed; line != 0 {
		others = fmt.Sprintf("line %d was reversed, and later lines may have been too. Delete only the lines that are still paid, and give the others new ids", line)
	}
	return exit.Usagef("%s has %s that another batch has used; nothing was sent", r.o.Name, human.Plural(r.plan.used.Count, "id")).Steps(
		continueOther, others, r.correctionAdvice(),
		"if the ids only number the rows or the payees, or the lines are due again, they need a new batch. To "+r.payAgain())
}
