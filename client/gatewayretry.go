package client

import (
	"context"
	"time"
)

// restoreNotesTimeout bounds the lookups of stored notes for one call.
const restoreNotesTimeout = 10 * time.Second

// RefusedLocally reports whether the client refused the transfer without asking the bank, for
// example because its configuration lacks one of the accounts, or because an account would pay itself.
func (r *Result) RefusedLocally() bool { return r.Outcome == Aborted && (r.Kind == "" || r.malformed) }

// ConfirmRefusals asks the bank about the transfers that were refused locally, and corrects their
// results. This client's configuration may be wrong, and another gateway may have executed an earlier
// copy of the request. If the bank does not answer, their outcome becomes Unknown.
//
// Errors: as those of Client.LookUp.
func (g Gateway) ConfirmRefusals(ctx context.Context, results []Result) error {
	var refused []*Result
	var transfers []Transfer
	for i := range results {
		if r := &results[i]; r.RefusedLocally() {
			refused, transfers = append(refused, r), append(transfers, r.Transfer)
		}
	}
	if refused == nil {
		return nil
	}
	known, err := g.Bank.LookUp(ctx, transfers)
	for i, r := range refused {
		switch {
		case err != nil:
			*r = Result{Transfer: transfers[i], Outcome: Unknown}
		case known[i].Result.Outcome == Committed:
			*r = known[i].Result
		case known[i].Other != nil:
			*r = Result{Transfer: transfers[i], Outcome: Aborted, Reason: ReasonIDConflict}
		}
	}
	return err
}

// RestoreNotes replaces the note of each retried transfer with the stored note, and sets
// TextDiffers if the transfer is committed and the two notes differ. The bank keeps the note of the
// first request, which may differ or may have been erased. If a lookup fails, the note is left
// empty, because the outcome must still be reported.
func (g Gateway) RestoreNotes(ctx context.Context, results ...*Result) {
	var retried []*Result
	for _, r := range results {
		switch n := &r.Transfer.Note; {
		case r.StoredNote != nil:
			*n = *r.StoredNote
		case r.TextDiffers:
			*n = Note{}
		case !r.Already.IsZero() && !n.sameText(&Note{}): // clusters do not compare the notes of refused transfers
			retried = append(retried, r)
		}
	}
	if retried == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, restoreNotesTimeout)
	defer cancel()
	eachConcurrently(retried, func(r *Result) {
		sent := r.Transfer.Note
		r.Transfer.Note = Note{}
		if ctx.Err() != nil {
			return
		}
		if record, err := g.Bank.GetTransfer(ctx, r.Transfer.ID); err == nil {
			stored := ParseNote(record.Text)
			r.Transfer.Note = stored
			if r.Outcome == Committed && !stored.sameText(&sent) {
				r.TextDiffers, r.StoredNote = true, &stored
			}
		}
	})
}
