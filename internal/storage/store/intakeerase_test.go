package store

import (
	"bytes"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// TestFetchErasesTextInRowsThatItAlreadyHas lets a replica miss an erasure. When it fetches a
// checkpoint, it reuses its own rows, which still contain the text.
func TestFetchErasesTextInRowsThatItAlreadyHas(t *testing.T) {
	const text = "private"
	from := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 1)
	payment := ledger.Transfer{Debit: 1, Credit: 2, Amount: ledger.Units(1)}.Record()
	payment.SetID(ledger.TransferID{1})
	transfer := ledger.Command{Kind: ledger.CmdTransfer, Records: ledger.Link(payment).WithText(text)}
	from.entries = append(from.entries, &ledger.Entry{Commands: []ledger.Command{transfer}})
	from.start()

	r := &fetchRun{
		t: t, rng: testRNG(1), from: from, mem: vfs.NewMem(), still: true,
		tables: map[string]*MemoryTable{}, did: map[string]int{},
	}
	hasText := func() bool {
		rows := r.state.Rows(0, int(r.state.RowCount()))
		return slices.ContainsFunc(rows, func(row ledger.Row) bool {
			return bytes.Contains(row.Record[:], []byte(text))
		})
	}
	stop := func() {
		require.NoError(t, r.intake.Close())
		require.NoError(t, r.log.Close())
		require.NoError(t, r.store.Close())
		require.NoError(t, r.dir.Close())
	}
	r.open(r.mem)
	r.follow(len(from.entries))
	require.True(t, hasText(), "the replica lacks the text before the erasure")

	// The source erases the text, and the replica fetches its checkpoint.
	from.change(ledger.EraseText(payment.ID()))
	from.saveAndRestart()
	for !r.step() {
	}
	stop()
	r.open(r.mem)
	defer stop()
	require.Equal(t, from.state.RowCount(), r.state.RowCount())
	require.False(t, hasText(), "the erased text is still in the history after the fetch")
}
