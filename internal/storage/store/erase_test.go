package store

import (
	"bytes"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/ledger"
)

// An erasure rewrites a block in place. The test zeroes half of that block, as a power failure
// might tear it, and the next start must repair it.
func TestTornErasureIsRepairedAtStart(t *testing.T) {
	r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 3)
	r.start()
	for r.durable.Rows < 5*blockRows || len(r.texts) == 0 {
		must(t, r.step())
	}
	full := r.durable.Rows / blockRows * blockRows
	var text ledger.Row // a text row that has been written to a file
	for _, row := range r.state.Rows(0, int(full)) {
		if ledger.TransferOf(&row.Record).Kind == ledger.KindText && !bytes.Equal(row.Record[:32], make([]byte, 32)) {
			text = row
		}
	}
	if !text.Continuation {
		t.Fatal("no text is in a file")
	}
	first := r.state.Rows(text.Position, 1)[0]
	for p := text.Position; first.Continuation; p-- {
		first = r.state.Rows(p, 1)[0]
	}
	e := &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.EraseText(first.Record.ID())}}}}
	r.entries = append(r.entries, e)
	r.truth.Apply(uint64(len(r.entries)), 1, e)
	r.state.Apply(uint64(len(r.entries)), 1, e)

	h := r.store.history
	n := text.Position / blockRows
	f := h.files[n/h.fileBlocks]
	if _, err := f.WriteAt(make([]byte, historyBlock/2), int64(1+n%h.fileBlocks)*historyBlock); err != nil {
		t.Fatal(err)
	}
	must(t, r.store.Close())
	must(t, r.dir.Close())
	r.start()
	r.check()
	if _, err := r.fs.Stat(r.dir.File(r.store.history.erasing())); err == nil {
		t.Error("ERASING stays, and would undo later erasures")
	}
}
