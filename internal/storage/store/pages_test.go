package store

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/storage/datadir"
)

// runAtLevel returns a started run on a table in memory, whose first checkpoint has a format level.
func runAtLevel(t *testing.T, level uint32) *storeRun {
	r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 1)
	r.entries[0].Commands[1].Changes[0] = ledger.RaiseLevel(level)
	r.start()
	r.saveCheckpoint()
	return r
}

func (r *storeRun) saveCheckpoint() {
	must(r.t, r.store.Begin(1))
	completeCheckpoint(r.t, r.store, func(*Job) {})
}

func (r *storeRun) storedPage(number uint32) []byte {
	data, _, err := r.table.Get(pageKey(nil, number), nil)
	must(r.t, err)
	return data
}

// Release 0.5.0 reads only plain pages, and a server may roll back to it until the level is raised.
func TestPagesAreCompressedOnlyAfterTheUpgrade(t *testing.T) {
	r := runAtLevel(t, ledger.LevelControls)
	plain := r.storedPage(0)
	if len(plain) < ledger.PlainPageBytes {
		t.Fatalf("a page has %d bytes before the upgrade, want at least %d", len(plain), ledger.PlainPageBytes)
	}

	payment := ledger.Transfer{ID: ledger.TransferID{1}, Debit: 1, Credit: 2, Amount: ledger.Units(3)}
	r.state.Apply(2, 1, &ledger.Entry{Commands: []ledger.Command{
		{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.RaiseLevel(ledger.LevelSafeguards)}},
		{Kind: ledger.CmdTransfer, Records: []ledger.Record{payment.Record()}},
	}})
	r.saveCheckpoint()
	changed, unchanged := r.storedPage(0), r.storedPage(1)
	if len(changed) > len(plain)/4 || len(unchanged) != len(plain) {
		t.Errorf("of %d bytes, the changed page now has %d and the unchanged one %d", len(plain), len(changed), len(unchanged))
	}

	want := r.state.Hash()
	must(t, errors.Join(r.store.Close(), r.dir.Close()))
	r.start()
	if r.store.Last().Index != 2 || r.state.Hash() != want {
		t.Error("a checkpoint with pages of both forms restores another state")
	}
}

func TestOtherReplicasGetPlainPages(t *testing.T) {
	var sent [][]byte
	for _, level := range []uint32{ledger.LevelControls, ledger.LevelSafeguards} {
		r := runAtLevel(t, level)
		_, _, err := r.store.Pin()
		must(t, err)
		data, _, err := r.store.Part(wire.PartPages, 0, 1<<20)
		must(t, err)
		sent = append(sent, data)
	}
	if len(sent[0]) == 0 || !bytes.Equal(sent[0], sent[1]) {
		t.Errorf("sent %d bytes of plain pages, but %d of compressed ones", len(sent[0]), len(sent[1]))
	}
}

func TestTruncatedPageIsDamage(t *testing.T) {
	r := runAtLevel(t, ledger.Level)
	whole := r.storedPage(0)
	for size := len(compressedMark); size < len(whole); size++ {
		must(t, r.table.Apply(Batch{{pageKey(nil, 0), whole[:size]}}))
		_, err := r.store.page(r.table, 0)
		if !errors.Is(err, datadir.ErrDamaged) {
			t.Fatalf("%d of %d bytes: got %v, want damage", size, len(whole), err)
		}
	}
}

func TestCompressedPagesSurviveTheGrowthOfTheBuffer(t *testing.T) {
	random := testRNG(1)
	var pages []ledger.Page
	for number := range uint32(40) {
		data := make([]byte, 1+random.IntN(20_000))
		for i := range random.IntN(len(data)) {
			data[i] = byte(random.Uint32())
		}
		pages = append(pages, ledger.Page{Number: number, Data: data})
	}
	job := &Job{pages: slices.Clone(pages)}
	new(pageCompressor).compress(job.pages)
	table := NewMemoryTable()
	must(t, table.Apply(job.batch()))
	for _, want := range pages {
		got, err := new(Store).page(table, want.Number)
		if err != nil || !bytes.Equal(got, want.Data) {
			t.Errorf("page %d differs (%v)", want.Number, err)
		}
	}
}
