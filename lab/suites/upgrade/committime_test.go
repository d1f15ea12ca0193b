package upgrade

import (
	"testing"
	"time"

	"raftbank/client"
)

// TestOneTimePerPayment reads the commit time of a payment from everywhere that reports it.
func TestOneTimePerPayment(t *testing.T) {
	b, ctx := openBank(t, t.TempDir()), t.Context()
	payments := []client.Transfer{
		{ID: client.NewID(), From: 1, To: 2, Amount: client.Units(1)},
		{ID: client.NewID(), From: 3, To: 11, Amount: client.Units(1)},
		{ID: client.NewID(), From: 12, To: 4, All: true},
		{ID: client.NewID(), From: 5, To: 6, All: true},
	}
	results, err := b.TransferBatch(ctx, payments[:2])
	must(t, err)
	for _, p := range payments[2:] {
		r, err := b.Transfer(ctx, p)
		must(t, err)
		results = append(results, r)
	}
	for i, p := range payments {
		want := results[i].CommittedAt
		same := func(where string, got time.Time, err error) {
			t.Helper()
			must(t, err)
			if want.IsZero() || !got.Equal(want) {
				t.Errorf("payment from %d: %s has the time %v, but the answer had %v", p.From, where, got, want)
			}
		}
		for _, a := range []client.Account{p.From, p.To} {
			h, err := b.History(ctx, a, client.HistoryOptions{})
			must(t, err)
			same("a statement", h.Lines[0].CommittedAt(), nil)
		}
		retry, err := b.Transfer(ctx, p)
		same("a retry", retry.CommittedAt, err)
		resolved, err := b.Resolve(ctx, p.ID)
		same("resolve", resolved.CommittedAt, err)
		known, err := b.LookUp(ctx, []client.Transfer{p})
		must(t, err)
		same("a lookup", known[0].Result.CommittedAt, nil)
		record, err := b.GetTransfer(ctx, p.ID)
		same("GetTransfer", record.CommittedAt, err)
		events, err := b.Events(ctx, "")
		var event client.Event
		for _, e := range events.Events {
			if e.ID == p.ID {
				event = e
			}
		}
		same("its event", event.Time, err)
	}
}
