package httpapi

import (
	"context"
	"time"

	"raftbank/client"
)

// storedTextTimeout bounds the time that one request spends in restoreText.
const storedTextTimeout = 10 * time.Second

// restoreText replaces the note of each repeated transfer with the stored one: the bank keeps the
// text of the first request, which may differ or may have been erased. A request without text needs
// no lookup. If a lookup fails, the note is left empty, because the outcome must still be reported.
func (a *API) restoreText(ctx context.Context, results ...*client.Result) {
	var repeated []*client.Transfer
	for _, r := range results {
		if n := &r.Transfer.Note; !r.Already.IsZero() && (n.Reference != "" || n.Date != "" || len(n.Metadata) > 0) {
			repeated = append(repeated, &r.Transfer)
		}
	}
	if repeated == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, storedTextTimeout)
	defer cancel()
	inParallel(len(repeated), func(i int) {
		t := repeated[i]
		if t.Note = (client.Note{}); ctx.Err() != nil {
			return
		}
		if stored, err := a.bank.GetTransfer(ctx, t.ID); err == nil {
			t.Note = client.ParseNote(stored.Text)
		}
	})
}
