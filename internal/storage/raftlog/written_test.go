package raftlog

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"
)

func TestWrittenCountsBytesAndSyncs(t *testing.T) {
	l := mustLog(t, mustDir(t, vfs.NewMem()), 4096)

	// A small append takes one sync, and at most one sector.
	require.NoError(t, l.Append(hard(1, 1, 0), []*raftpb.Entry{ent(1, 1, "a")}, true))
	first := l.Written()
	require.Equal(t, uint64(1), first.Syncs)
	require.GreaterOrEqual(t, first.Bytes, uint64(blockHeaderSize))
	require.LessOrEqual(t, first.Bytes, uint64(512))

	// An append without a sync adds only bytes.
	require.NoError(t, l.Append(nil, []*raftpb.Entry{ent(2, 1, "b")}, false))
	w := l.Written()
	require.Equal(t, uint64(1), w.Syncs)
	require.Greater(t, w.Bytes, first.Bytes)
	require.NoError(t, l.Append(nil, []*raftpb.Entry{ent(3, 1, string(make([]byte, 3500)))}, true))
	// The syncs are: the first append, the new segment's file and directory, the old segment's
	// seal, and this append.
	w = l.Written()
	require.Equal(t, uint64(1+2+1+1), w.Syncs)
	require.GreaterOrEqual(t, w.Bytes, uint64(4096+3500))
}
