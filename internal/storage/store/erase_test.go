package store

import (
	"bytes"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// An erasure rewrites a block in place. The test zeroes half of that block, as a power failure
// might tear it, and the next start must repair it.
func TestTornErasureIsRepairedAtStart(t *testing.T) {
	r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 3)
	r.start()
	for r.durable.Rows < 5*blockRows || len(r.texts) == 0 {
		require.NoError(t, r.step())
	}
	full := r.durable.Rows / blockRows * blockRows
	var text ledger.Row // a text row that has been written to a file
	for _, row := range r.state.Rows(0, int(full)) {
		if ledger.TransferOf(&row.Record).Kind == ledger.KindText && !bytes.Equal(row.Record[:32], make([]byte, 32)) {
			text = row
		}
	}
	require.True(t, text.Continuation, "no text is in a file")

	// Find the first row of its payment, and erase that payment's text.
	first := r.state.Rows(text.Position, 1)[0]
	for p := text.Position; first.Continuation; p-- {
		first = r.state.Rows(p, 1)[0]
	}
	e := &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.EraseText(first.Record.ID())}}}}
	r.entries = append(r.entries, e)
	r.truth.Apply(uint64(len(r.entries)), 1, e)
	r.state.Apply(uint64(len(r.entries)), 1, e)

	// Tear the block, and restart.
	h := r.store.history
	n := text.Position / blockRows
	f := h.files[n/h.fileBlocks]
	_, err := f.WriteAt(make([]byte, historyBlock/2), int64(1+n%h.fileBlocks)*historyBlock)
	require.NoError(t, err)
	require.NoError(t, r.store.Close())
	require.NoError(t, r.dir.Close())
	r.start()
	r.check()
	_, err = r.fs.Stat(r.dir.File(r.store.history.erasing()))
	require.Error(t, err, "ERASING stays, and would undo later erasures")
}
