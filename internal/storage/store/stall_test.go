package store

import (
	"bytes"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/datadir"
)

// fullFS imitates a full disk. A write to a table file blocks until gate is closed, and then fails
// if full is set.
type fullFS struct {
	vfs.FS
	full atomic.Bool
	gate chan struct{} // closed to release the blocked writes
}

func (f *fullFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := f.FS.Create(name, c)
	if strings.HasSuffix(name, ".sst") {
		file = fullFile{file, f}
	}
	return file, err
}

type fullFile struct {
	vfs.File
	fs *fullFS
}

func (f fullFile) Write(p []byte) (int, error) {
	<-f.fs.gate
	if f.fs.full.Load() {
		return 0, syscall.ENOSPC
	}
	return f.File.Write(p)
}

// stalledTable is a table whose memtables are full and whose flush is blocked. Closing fs.gate
// makes the flush fail with ENOSPC.
type stalledTable struct {
	*pebbleTable
	fs      *fullFS
	stalled chan struct{} // closed when a writer waits
}

func newStalledTable(t *testing.T) *stalledTable {
	const memTable = 64 << 10
	s := &stalledTable{fs: &fullFS{FS: vfs.NewMem(), gate: make(chan struct{})}, stalled: make(chan struct{})}
	s.fs.full.Store(true)
	table, err := OpenPebble(s.fs, "/t", PebbleOptions{MemTableBytes: memTable})
	require.NoError(t, err)
	s.pebbleTable = table.(*pebbleTable)
	s.options.EventListener.WriteStallBegin = func(pebble.WriteStallBeginInfo) { close(s.stalled) }
	s.grace = 0
	require.NoError(t, s.Apply(bigBatch(5*memTable)))
	return s
}

func bigBatch(size int) Batch {
	return Batch{{[]byte("big"), bytes.Repeat([]byte("x"), size)}}
}

// oneRun is a run of one key.
func oneRun(yield func(key, value []byte) bool) { yield([]byte("k"), nil) }

// end frees the disk again, and waits until the table has closed.
func (s *stalledTable) end() {
	s.fs.full.Store(false)
	for closed := false; !closed; runtime.Gosched() { // Close finishes in the background
		s.use.Lock()
		closed = s.closed
		s.use.Unlock()
	}
}

// The disk fills up while a checkpoint larger than Pebble's memory is being flushed. Pebble retries
// forever and blocks all writers, but every call, including Close, must return ENOSPC.
func TestFullDiskFailsStalledWrites(t *testing.T) {
	flush := func(s *stalledTable) error { return s.Flush() }
	apply := func(s *stalledTable) error { return s.Apply(bigBatch(1 << 20)) }
	ingest := func(s *stalledTable) error { <-s.stalled; return s.Ingest(oneRun) } // behind another writer
	for _, calls := range [][]func(*stalledTable) error{{flush}, {apply}, {flush, ingest}} {
		s := newStalledTable(t)
		ended := make(chan error, len(calls))
		for _, call := range calls {
			go func() { ended <- call(s) }()
		}

		// Once the calls have stalled, the disk reports that it is full.
		<-s.stalled
		close(s.fs.gate)
		for range calls {
			err := <-ended
			require.ErrorIs(t, err, syscall.ENOSPC)
			require.NotErrorIs(t, err, datadir.ErrDamaged)
		}

		// Later calls fail in the same way.
		for what, err := range map[string]error{"flush": s.Flush(), "apply": s.Apply(bigBatch(1)), "ingest": s.Ingest(oneRun), "health": s.Health()} {
			require.ErrorIs(t, err, syscall.ENOSPC, "%s afterwards", what)
		}
		require.ErrorIs(t, s.Close(), syscall.ENOSPC, "close")
		s.end()
	}
}

// Close is called while a writer is stalled, and the disk then fills up. Both calls must return.
func TestFullDiskFailsAStalledClose(t *testing.T) {
	s := newStalledTable(t)
	flushed := make(chan error, 1)
	go func() { flushed <- s.Flush() }()
	<-s.stalled
	closed := make(chan error, 1)
	go func() { closed <- s.Close() }()
	close(s.fs.gate)
	for _, ended := range []chan error{flushed, closed} {
		require.ErrorIs(t, <-ended, syscall.ENOSPC)
	}
	s.end()
}

// Closing a failed table that has no calls in progress releases its directory.
func TestFailedTableCanBeClosedAndReopened(t *testing.T) {
	mem := vfs.NewMem()
	for range 2 {
		table, err := OpenPebble(mem, "/t", PebbleOptions{})
		require.NoError(t, err)
		table.(*pebbleTable).failure.note(syscall.EIO)
		require.ErrorIs(t, table.Apply(bigBatch(1)), syscall.EIO, "apply")
		require.NoError(t, table.Close())
	}
}

// An abandoned checkpoint may still write after Close. It must get an error rather than panic.
func TestWriteAfterCloseFails(t *testing.T) {
	table, err := OpenPebble(vfs.NewMem(), "/t", PebbleOptions{})
	require.NoError(t, err)
	require.NoError(t, table.Close())
	for what, err := range map[string]error{"apply": table.Apply(bigBatch(1)), "flush": table.Flush()} {
		require.ErrorIs(t, err, pebble.ErrClosed, what)
	}
}
