package raftbanktest_test

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/raftbanktest"
)

// A real server builds bulk pages while it erases their text, which spans blocks of the history.
func TestBulkPagesBesideErasures(t *testing.T) {
	c, _ := raftbanktest.New(t)
	ctx := t.Context()
	accounts, err := c.OpenAccounts(ctx, client.Opening{Name: "alice", Currency: "EUR"})
	require.NoError(t, err)
	note := client.Note{Reference: strings.Repeat("x", client.MaxReference)}
	transfers := make([]client.Transfer, 1500)
	for i := range transfers {
		transfers[i] = client.Transfer{ID: client.NewID(), From: client.World, To: accounts[0], Amount: client.Units(1), Note: note}
	}
	_, err = c.TransferBatch(ctx, transfers)
	require.NoError(t, err)
	read := func() []client.Event {
		page, err := c.EventsOf(ctx, client.EventQuery{Bulk: true})
		require.NoError(t, err)
		require.Len(t, page.Events, len(transfers))
		return page.Events
	}

	// Erase the first 40 texts in the background.
	victims := read()[:40]
	var erased atomic.Int64
	var eraser sync.WaitGroup
	defer eraser.Wait()
	eraser.Go(func() {
		for _, e := range victims {
			_, err := c.Erase(ctx, client.Erasure{IDs: []client.ID{e.ID}})
			assert.NoError(t, err)
			erased.Add(1)
		}
	})

	// Each read has a text in full or not at all, and never one that was erased before it began.
	for done := 0; done < len(victims); {
		done = int(erased.Load())
		for i, e := range read() {
			text := e.Note.Reference
			if text != "" {
				require.GreaterOrEqual(t, i, done, "after %d erasures, event %d", done, i)
				require.Equal(t, note.Reference, text, "after %d erasures, event %d", done, i)
			}
		}
	}
}
