package raftlog

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
)

// misplaceBlock copies one block of a segment over another, as a misdirected write does. The
// blocks are counted from 0, and all must have the smallest size.
func misplaceBlock(t *testing.T, d *datadir.Dir, segment uint64, from, to int64) {
	t.Helper()
	f, err := d.FS().OpenReadWrite(d.File(datadir.Segments.Name(segment)), vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	block := make([]byte, blockAlign)
	_, err = f.ReadAt(block, segmentHeaderSize+from*blockAlign)
	require.NoError(t, err)
	_, err = f.WriteAt(block, segmentHeaderSize+to*blockAlign)
	require.NoError(t, err)
	require.NoError(t, f.Close())
}

// TestMisplacedBlockDoesNotReviveAReplacedEntry copies an entry's block over the block that
// replaced the entry. The indexes still follow each other, so only the block numbers show it.
func TestMisplacedBlockDoesNotReviveAReplacedEntry(t *testing.T) {
	d := mustDir(t, vfs.NewMem())
	l, err := openLog(d, Options{SegmentBytes: 4096, Voters: []uint64{1}, MemoryBytes: 100})
	require.NoError(t, err)
	require.NoError(t, l.Append(hard(1, 1, 0), []*raftpb.Entry{ent(1, 1, "replaced")}, true))
	for i := uint64(1); i <= 20; i++ {
		require.NoError(t, l.Append(hard(2, 1, i), []*raftpb.Entry{ent(i, 2, "committed")}, true))
	}
	l.Trim(20)

	// Copy block 0 of segment 1 over block 1.
	misplaceBlock(t, d, 1, 0, 1)
	_, err = readOldEntries(l, 1)
	require.ErrorIs(t, err, datadir.ErrDamaged)
}

// TestMisplacedFirstBlockIsDamage lets the checkpoint's segment begin with a later block, which has
// no HardState.
func TestMisplacedFirstBlockIsDamage(t *testing.T) {
	d := mustDir(t, vfs.NewMem())
	l := mustLog(t, d, 4096)
	for i := uint64(1); i <= 40; i++ {
		require.NoError(t, l.Append(hard(1, 1, 0), []*raftpb.Entry{ent(i, 1, "entry")}, true))
	}
	start := Start{Index: 20, Term: 1, Segment: l.SegmentFor(20)}
	require.NoError(t, l.Close())
	require.NoError(t, d.Close())
	d = mustDir(t, d.FS())

	// Copy block 1 over block 0.
	misplaceBlock(t, d, start.Segment, 1, 0)
	_, err := openLog(d, Options{SegmentBytes: 4096, Start: start})
	require.ErrorIs(t, err, datadir.ErrDamaged)
}
