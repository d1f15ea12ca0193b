package raftbanktest_test

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"raftbank/client"
	"raftbank/raftbanktest"
)

// A real server builds bulk pages while it erases their text, which spans blocks of the history.
func TestBulkPagesBesideErasures(t *testing.T) {
	c, _ := raftbanktest.New(t)
	ctx := t.Context()
	accounts, err := c.OpenAccounts(ctx, client.Opening{Name: "alice", Currency: "EUR"})
	if err != nil {
		t.Fatal(err)
	}
	note := client.Note{Reference: strings.Repeat("x", client.MaxReference)}
	transfers := make([]client.Transfer, 1500)
	for i := range transfers {
		transfers[i] = client.Transfer{ID: client.NewID(), From: client.World, To: accounts[0], Amount: client.Units(1), Note: note}
	}
	if _, err := c.TransferBatch(ctx, transfers); err != nil {
		t.Fatal(err)
	}
	read := func() []client.Event {
		page, err := c.EventsOf(ctx, client.EventQuery{Bulk: true})
		if err != nil || len(page.Events) != len(transfers) {
			t.Fatalf("%d events: %v", len(page.Events), err)
		}
		return page.Events
	}
	victims := read()[:40]
	var erased atomic.Int64
	var eraser sync.WaitGroup
	defer eraser.Wait()
	eraser.Go(func() {
		for _, e := range victims {
			if _, err := c.EraseText(ctx, e.ID); err != nil {
				t.Error(err)
			}
			erased.Add(1)
		}
	})
	for done := 0; done < len(victims); {
		done = int(erased.Load())
		for i, e := range read() {
			if text := e.Note.Reference; text != "" && (i < done || text != note.Reference) {
				t.Fatalf("after %d erasures, event %d has the text %q", done, i, text)
			}
		}
	}
}
