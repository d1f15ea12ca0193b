package raftlog

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
)

var errSyncFailed = errors.New("sync failed")

// failedSyncFS models a failed sync on Linux for a log of one segment. The bytes stay readable in
// the page cache, but later syncs succeed without saving them, unless they are written again.
type failedSyncFS struct {
	vfs.FS
	failNext bool
	dirty    []int64        // offsets of the bytes written since the last sync
	dropped  map[int64]bool // offsets of the bytes that no sync will save
}

func newFailedSyncFS() *failedSyncFS {
	return &failedSyncFS{FS: vfs.NewMem(), dropped: map[int64]bool{}}
}

func (fs *failedSyncFS) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.OpenReadWrite(name, c, o...)
	if err != nil {
		return nil, err
	}
	return failedSyncFile{File: f, fs: fs}, nil
}

// dropDirty gives up the bytes written since the last sync.
func (fs *failedSyncFS) dropDirty() {
	for _, offset := range fs.dirty {
		fs.dropped[offset] = true
	}
	fs.dirty = nil
}

// losePower zeroes the bytes of the segment that never reached the disk.
func (fs *failedSyncFS) losePower(t *testing.T) {
	fs.dropDirty()
	name := fs.PathJoin(testDir, datadir.Segments.Name(1))
	raw := readAll(t, fs, name)
	for offset := range fs.dropped {
		raw[offset] = 0
	}
	overwrite(t, fs, name, raw)
}

type failedSyncFile struct {
	vfs.File
	fs *failedSyncFS
}

func (f failedSyncFile) WriteAt(data []byte, offset int64) (int, error) {
	for i := range int64(len(data)) {
		f.fs.dirty = append(f.fs.dirty, offset+i)
		delete(f.fs.dropped, offset+i)
	}
	return f.File.WriteAt(data, offset)
}

func (f failedSyncFile) SyncData() error {
	if f.fs.failNext {
		f.fs.failNext = false
		f.fs.dropDirty()
		return errSyncFailed
	}
	f.fs.dirty = nil
	return f.File.SyncData()
}

// failSecondAppend writes two entries to a new log, and fails one sync while it writes the second.
// It closes the log and returns the result of that append.
func failSecondAppend(t *testing.T, fs *failedSyncFS) error {
	d := mustDir(t, fs)
	l := mustLog(t, d, 4096)
	fill(t, l, 1)
	fs.failNext = true
	err := l.Append(nil, []*raftpb.Entry{ent(2, 1, "unsynced")}, true)
	_ = l.Close() // the log has failed
	require.NoError(t, d.Close())
	return err
}

// TestFailedSyncIsNotRetried checks that an append fails even if a second sync would succeed.
func TestFailedSyncIsNotRetried(t *testing.T) {
	err := failSecondAppend(t, newFailedSyncFS())
	require.ErrorIs(t, err, errSyncFailed)
}

// TestRecoveryRewritesWhatAFailedSyncDropped restarts a log whose last entry is only in the page
// cache. The replica may now acknowledge that entry, so it must survive a power failure.
func TestRecoveryRewritesWhatAFailedSyncDropped(t *testing.T) {
	fs := newFailedSyncFS()
	require.Error(t, failSecondAppend(t, fs), "the append did not fail")
	restart := func() modelState {
		d := mustDir(t, fs)
		l := mustLog(t, d, 4096)
		state := stateOf(t, l)
		require.NoError(t, l.Close())
		require.NoError(t, d.Close())
		return state
	}
	before := restart()
	require.Len(t, before.entries, 2)
	fs.losePower(t)
	after := restart()
	require.True(t, after.equal(before), "the power failure changed the log: %d of 2 entries are left", len(after.entries))
}
