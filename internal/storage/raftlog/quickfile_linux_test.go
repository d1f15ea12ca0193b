//go:build amd64 || arm64

package raftlog

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/datadir"
)

// TestQuickFileWritesAtTheRightOffsets mixes small and large writes with quick and slow syncs.
func TestQuickFileWritesAtTheRightOffsets(t *testing.T) {
	name := filepath.Join(t.TempDir(), "f")
	f, err := vfs.Default.Create(name, vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	q, ok := quick(f).(*quickFile)
	require.True(t, ok, "a file of the disk is a %T", quick(f))
	var want []byte
	for i, size := range []int{1, 512, quickBytes - 512, 600, quickBytes + 1, 7, 3 * quickBytes, 100} {
		b := bytes.Repeat([]byte{byte(i + 1)}, size)
		n, err := q.WriteAt(b, int64(len(want)))
		require.NoError(t, err, "write of %d bytes", size)
		require.Equal(t, size, n, "write of %d bytes", size)
		want = append(want, b...)
		q.slow = i%4 == 3
		if i%2 == 1 {
			require.NoError(t, q.SyncData())
			require.Zero(t, q.unsynced)
		}
	}

	// The file has all writes in order.
	require.NoError(t, q.Close())
	got, err := os.ReadFile(name)
	require.NoError(t, err)
	require.Equal(t, want, got)
}

// Errors of system calls must be returned on both the quick and the ordinary path.
func TestQuickFileReturnsErrors(t *testing.T) {
	f, err := vfs.Default.OpenReadWrite("/dev/full", vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Skip("this machine has no /dev/full: ", err)
	}
	defer f.Close()
	q := quick(f)
	for _, size := range []int{100, 2 * quickBytes} {
		n, err := q.WriteAt(make([]byte, size), 0)
		require.Zero(t, n, "write of %d bytes to a full disk", size)
		require.ErrorIs(t, err, syscall.ENOSPC, "write of %d bytes to a full disk", size)
		require.ErrorIs(t, q.SyncData(), syscall.EINVAL, "sync of what cannot be synced, after %d bytes", size)
	}
}

// A quickFile makes system calls directly, so it would bypass a file system that wraps the disk.
func TestQuickFileIsUsedOnlyOnTheRealDisk(t *testing.T) {
	for _, c := range []struct {
		name string
		fs   vfs.FS
		want bool
	}{
		{"disk", vfs.Default, true},
		{"layer", struct{ vfs.FS }{vfs.Default}, false},
		{"memory", vfs.NewMem(), false},
	} {
		d, err := datadir.Open(c.fs, filepath.Join(t.TempDir(), "data"), testIdentity())
		require.NoError(t, err)
		l, err := openLog(d, Options{Voters: []uint64{1}, SegmentBytes: 4096})
		require.NoError(t, err)
		_, got := l.segment.file.(*quickFile)
		require.Equal(t, c.want, got, c.name)
		require.NoError(t, errors.Join(l.Close(), d.Close()))
	}
}
