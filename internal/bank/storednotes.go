package bank

import (
	"context"
	"maps"
	"time"

	"golang.org/x/sync/errgroup"

	"raftbank/client"
)

// notesAtOnce bounds the concurrent lookups of stored notes for one call.
const notesAtOnce = 32

// restoreNotesTimeout bounds the lookups of stored notes for one call.
const restoreNotesTimeout = 10 * time.Second

// RestoreNotes replaces the note of each retried transfer with the stored note, and sets
// TextDiffers if the transfer is committed and the two notes differ. The bank keeps the note of the
// first request, which may differ or may have been erased. If a lookup fails, the note is left
// empty, because the outcome must still be reported.
func (g gateway) RestoreNotes(ctx context.Context, results ...*client.Result) {
	var retried []*client.Result
	for _, r := range results {
		switch n := &r.Transfer.Note; {
		case r.StoredNote != nil:
			*n = *r.StoredNote
		case r.TextDiffers:
			*n = client.Note{}
		case !r.Already.IsZero() && !sameText(n, &client.Note{}): // clusters do not compare the notes of refused transfers
			retried = append(retried, r)
		}
	}
	if retried == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, restoreNotesTimeout)
	defer cancel()
	var lookups errgroup.Group
	lookups.SetLimit(notesAtOnce)
	for _, r := range retried {
		lookups.Go(func() error {
			g.restoreNote(ctx, r)
			return nil
		})
	}
	_ = lookups.Wait() // none returns an error
}

func (g gateway) restoreNote(ctx context.Context, r *client.Result) {
	sent := r.Transfer.Note
	r.Transfer.Note = client.Note{}
	if ctx.Err() != nil {
		return
	}
	record, err := g.client.GetTransfer(ctx, r.Transfer.ID)
	if err != nil {
		return
	}
	stored := client.ParseNote(record.Text)
	r.Transfer.Note = stored
	if r.Outcome == client.Committed && !sameText(&stored, &sent) {
		r.TextDiffers, r.StoredNote = true, &stored
	}
}

// sameText reports whether two notes have the same reference, date and metadata.
func sameText(a, b *client.Note) bool {
	return a.Reference == b.Reference && a.Date == b.Date && maps.Equal(a.Metadata, b.Metadata)
}
