package store

import (
	"errors"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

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
	require.NoError(r.t, r.store.Begin(1))
	completeCheckpoint(r.t, r.store, func(*Job) {})
}

func (r *storeRun) storedPage(number uint32) []byte {
	data, _, err := r.table.Get(pageKey(nil, number), nil)
	require.NoError(r.t, err)
	return data
}

// Below format level 6, a checkpoint has only plain pages.
func TestPagesAreCompressedOnlyAfterTheUpgrade(t *testing.T) {
	r := runAtLevel(t, ledger.LevelControls)
	plain := r.storedPage(0)
	require.GreaterOrEqual(t, len(plain), ledger.PlainPageBytes)

	// Raise the level, and change the first page. Only that page is compressed.
	payment := ledger.Transfer{ID: ledger.TransferID{1}, Debit: 1, Credit: 2, Amount: ledger.Units(3)}
	r.state.Apply(2, 1, &ledger.Entry{Commands: []ledger.Command{
		{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.RaiseLevel(ledger.LevelSafeguards)}},
		{Kind: ledger.CmdTransfer, Records: []ledger.Record{payment.Record()}},
	}})
	r.saveCheckpoint()
	changed, unchanged := r.storedPage(0), r.storedPage(1)
	require.LessOrEqual(t, len(changed), len(plain)/4)
	require.Len(t, unchanged, len(plain))

	// A checkpoint with pages of both forms restores the same state.
	want := r.state.Hash()
	require.NoError(t, errors.Join(r.store.Close(), r.dir.Close()))
	r.start()
	require.Equal(t, uint64(2), r.store.Last().Index)
	require.Equal(t, want, r.state.Hash())
}

func TestOtherReplicasGetPlainPages(t *testing.T) {
	var sent [][]byte
	for _, level := range []uint32{ledger.LevelControls, ledger.LevelSafeguards} {
		r := runAtLevel(t, level)
		_, _, err := r.store.Pin()
		require.NoError(t, err)
		data, _, err := r.store.Part(wire.PartPages, 0, 1<<20)
		require.NoError(t, err)
		sent = append(sent, data)
	}
	require.NotEmpty(t, sent[0])
	require.Equal(t, sent[1], sent[0])
}

func TestTruncatedPageIsDamage(t *testing.T) {
	r := runAtLevel(t, ledger.Level)
	whole := r.storedPage(0)
	for size := len(compressedMark); size < len(whole); size++ {
		require.NoError(t, r.table.Apply(Batch{{pageKey(nil, 0), whole[:size]}}))
		_, err := r.store.page(r.table, 0)
		require.ErrorIs(t, err, datadir.ErrDamaged, "size %d", size)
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

	// Every page reads back as it was.
	job := &Job{pages: slices.Clone(pages)}
	new(pageCompressor).compress(job.pages)
	table := NewMemoryTable()
	require.NoError(t, table.Apply(job.batch()))
	for _, want := range pages {
		got, err := new(Store).page(table, want.Number)
		require.NoError(t, err)
		require.Equal(t, want.Data, got)
	}
}
