package client

import (
	"context"
	"sync"
	"time"
)

// Limits of one call of RestoreNotes.
const (
	restoreNotesTimeout = 10 * time.Second
	notesAtOnce         = 32
)

// RefusedLocally reports whether the client refused the transfer without asking the bank, for
// example because its configuration lacks one of the accounts.
func (r *Result) RefusedLocally() bool { return r.Outcome == Aborted && r.Kind == "" }

// ConfirmRefusals asks the bank about the transfers that were refused locally, and corrects their
// results. This client's configuration may be wrong, and another gateway may have executed an earlier
// copy of the request. If the bank does not answer, their outcome becomes Unknown.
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
			r.Reason = ReasonIDConflict
		}
	}
	return err
}

// RestoreNotes replaces the note of each retried transfer with the stored one. The bank keeps the
// note of the first request, which may differ or may have been erased. A request without reference,
// date or metadata needs no lookup. If a lookup fails, the note is left empty, because the outcome
// must still be reported.
func (g Gateway) RestoreNotes(ctx context.Context, results ...*Result) {
	var retried []*Transfer
	for _, r := range results {
		if n := &r.Transfer.Note; !r.Already.IsZero() && (n.Reference != "" || n.Date != "" || len(n.Metadata) > 0) {
			retried = append(retried, &r.Transfer)
		}
	}
	if retried != nil {
		g.loadNotes(ctx, retried)
	}
}

func (g Gateway) loadNotes(ctx context.Context, transfers []*Transfer) {
	ctx, cancel := context.WithTimeout(ctx, restoreNotesTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for worker := range min(len(transfers), notesAtOnce) {
		wg.Go(func() {
			for i := worker; i < len(transfers); i += notesAtOnce {
				t := transfers[i]
				if t.Note = (Note{}); ctx.Err() != nil {
					continue
				}
				if stored, err := g.Bank.GetTransfer(ctx, t.ID); err == nil {
					t.Note = ParseNote(stored.Text)
				}
			}
		})
	}
	wg.Wait()
}
