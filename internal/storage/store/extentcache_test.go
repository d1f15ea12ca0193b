package store

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

type countedFile struct {
	vfs.File
	reads int
}

func (f *countedFile) ReadAt(b []byte, offset int64) (int, error) {
	f.reads++
	return f.File.ReadAt(b, offset)
}

// snapshotRow reads a row with a new snapshot, which has no block in its cache.
func snapshotRow(h *History, position uint64) []byte { return h.Snapshot().Raw(nil, position, 1) }

func TestSnapshotReadsAPackedBlockWithOneCall(t *testing.T) {
	r := newPackRun(t, vfs.NewMem())
	r.packAll()
	file := &countedFile{File: r.h.files[1].current().File}
	r.h.files[1].current().File = file

	for block := range uint64(packFileBlocks) {
		position := packFileRows + block*blockRows
		require.Equal(t, r.rows[position], snapshotRow(r.h, position))
	}
	require.Equal(t, 1+packFileBlocks, file.reads, "one read of the extents, and one for each block")
}

func TestSnapshotReadsABlockThatAnErasureHasMoved(t *testing.T) {
	r := newPackRun(t, vfs.NewMem())
	r.packAll()
	want := snapshotRow(r.h, 0)

	r.erase(0)
	ledger.EraseRow(want)
	require.Equal(t, want, snapshotRow(r.h, 0))
	require.Empty(t, r.h.damage.list())
}

func TestCachedExtentDoesNotHideDamage(t *testing.T) {
	r := newPackRun(t, vfs.NewMem())
	r.packAll()
	snapshotRow(r.h, 0)

	// The checker reads the extent from the disk.
	breakBlock(t, r.h, 0)
	require.Equal(t, 1, checkAll(t, r.h).Damaged)

	err := tryReading(func() { snapshotRow(r.h, 0) })
	require.True(t, isHistoryDamage(err), "%v", err)
}

// A job reads a refund's payment first, so that apply finds it in the page cache. That has no
// extent which the job took from the cache.
func TestApplyReadsNoExtentThatASnapshotHasCached(t *testing.T) {
	r := newPackRun(t, vfs.NewMem())
	r.packAll()
	snapshotRow(r.h, packFileRows)
	clear(r.h.cache)
	file := &countedFile{File: r.h.files[1].current().File}
	r.h.files[1].current().File = file

	r.h.Raw(nil, packFileRows, 1)
	require.Equal(t, 1, file.reads)
}
