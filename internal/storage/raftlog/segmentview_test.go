package raftlog

import (
	"runtime"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"
)

// TestOpenDoesNotLoadAWholeSegment measures the memory needed to open a log whose segment is far
// larger than its content.
func TestOpenDoesNotLoadAWholeSegment(t *testing.T) {
	const segment = 32 << 20
	dir := mustDir(t, vfs.NewMem())
	l := mustLog(t, dir, segment)
	require.NoError(t, l.Append(hard(1, 1, 0), []*raftpb.Entry{ent(1, 1, strings.Repeat("x", 2*viewBytes)), ent(2, 1, "small")}, true))
	require.NoError(t, l.Close())
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	l, err := openLog(dir, Options{SegmentBytes: segment})
	require.NoError(t, err)
	runtime.ReadMemStats(&after)

	// Both entries were read, with a fraction of the segment's size in memory.
	last, _ := l.LastIndex()
	require.Equal(t, uint64(2), last)
	require.Len(t, l.entries[0].GetData(), 2*viewBytes)
	require.Equal(t, "small", string(l.entries[1].GetData()))
	require.LessOrEqual(t, after.TotalAlloc-before.TotalAlloc, uint64(segment/4))
	require.NoError(t, l.Close())
}

// Evicted entries are read back from the segment that is still growing. Appends between the reads
// must not cause the segment to be scanned again each time.
func TestEvictedEntriesOfTheCurrentSegmentAreCached(t *testing.T) {
	dir := mustDir(t, vfs.NewMem())
	l, err := openLog(dir, Options{SegmentBytes: 64 << 20, MemoryBytes: 1 << 20})
	require.NoError(t, err)
	data := strings.Repeat("e", 1<<20)
	const entries = 20
	for i := uint64(1); i <= entries; i++ {
		require.NoError(t, l.Append(hard(1, 1, i-1), []*raftpb.Entry{ent(i, 1, data)}, true))
	}
	l.Trim(entries - 1)

	// parts gets one element for each scan of the segment.
	var parts []*scanner
	for i := uint64(1); i <= entries; {
		got, err := l.Entries(i, entries+1, 1<<20)
		require.NoError(t, err)
		require.Equal(t, i, got[0].GetIndex())
		require.Len(t, got[0].GetData(), len(data))
		if len(parts) == 0 || parts[len(parts)-1] != l.cached {
			parts = append(parts, l.cached)
		}
		i += uint64(len(got))
		require.NoError(t, l.Append(nil, []*raftpb.Entry{ent(l.last()+1, 1, "goes on")}, true))
	}
	require.LessOrEqual(t, len(parts), 2)
	require.NoError(t, l.Close())
}
