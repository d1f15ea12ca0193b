package store

import (
	"errors"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/atomicfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/datadir"
)

// failingDirSyncFS counts the syncs of dir down from left. It fails the last one, and all later
// ones.
type failingDirSyncFS struct {
	vfs.FS
	dir  string
	left atomic.Int64
}

func (u *failingDirSyncFS) OpenDir(name string) (vfs.File, error) {
	f, err := u.FS.OpenDir(name)
	if name == u.dir {
		f = failingSyncDir{f, u}
	}
	return f, err
}

type failingSyncDir struct {
	vfs.File
	fs *failingDirSyncFS
}

func (d failingSyncDir) Sync() error {
	if d.fs.left.Add(-1) <= 0 {
		return syscall.EIO
	}
	return d.File.Sync()
}

// The test fails each sync of a table's directory in turn: while opening, moving a marker, flushing
// and ingesting. The affected call must return the I/O error rather than panic or report damage.
func TestFailedDirectorySyncReturnsItsCause(t *testing.T) {
	refused := 0
	for n := int64(1); ; n++ {
		fs := &failingDirSyncFS{FS: vfs.NewMem(), dir: "/t"}
		fs.left.Store(n)
		err := useTable(fs)
		if fs.left.Load() > 0 {
			require.NoError(t, err)
			break
		}
		refused++
		require.ErrorIs(t, err, syscall.EIO, "sync %d", n)
		require.NotErrorIs(t, err, datadir.ErrDamaged, "sync %d", n)
		require.ErrorContains(t, err, "/t", "sync %d", n)
	}
	require.GreaterOrEqual(t, refused, 6)
}

// useTable opens a table twice, and writes to it.
func useTable(fs vfs.FS) error {
	for range 2 {
		table, err := OpenPebble(fs, "/t", PebbleOptions{})
		if err != nil {
			return err
		}
		err = errors.Join(table.Apply(bigBatch(1)), table.Flush(), table.Ingest(oneRun), table.Health(), table.Close())
		if err != nil {
			return err
		}
	}
	return nil
}

// TestFailedMarkerSyncFailsTheTable moves a marker as Pebble does when it begins a new MANIFEST.
func TestFailedMarkerSyncFailsTheTable(t *testing.T) {
	fs := &failingDirSyncFS{FS: vfs.NewMem(), dir: "/t"}
	fs.left.Store(2) // the first sync comes before the marker is created
	require.NoError(t, fs.MkdirAll("/t", 0o755))
	p := &pebbleTable{path: "/t", failure: newPebbleFailure("/t")}
	marker, _, err := atomicfs.LocateMarker(markersFS{fs, p.failure}, "/t", "manifest")
	require.NoError(t, err)
	require.ErrorIs(t, p.call("test", func() error { return marker.Move("MANIFEST-000001") }), syscall.EIO)
	require.ErrorIs(t, p.Health(), syscall.EIO)
}

// TestMarkersAreNeverLost checks the order of directory operations. A MANIFEST must be durable
// before its marker is created, and a new marker before the old one is removed.
func TestMarkersAreNeverLost(t *testing.T) {
	var unsynced []string // names that were created since the last sync
	created, removed := 0, 0
	fs := &imagesFS{FS: vfs.NewMem()}
	fs.before = func(op, name string) {
		marker := strings.HasPrefix(name, "/t/marker.")
		switch {
		case op == "sync" && name == "/t":
			unsynced = nil
			return
		case marker && op == "create":
			created++
		case marker && op == "remove":
			removed++
		case op == "create" || op == "rename" || op == "link":
			unsynced = append(unsynced, name)
			return
		default:
			return
		}
		for _, other := range unsynced {
			if op == "create" {
				assert.NotContains(t, other, "MANIFEST", "%s %s while %s is not durable", op, name, other)
			}
			if op == "remove" {
				assert.False(t, strings.HasPrefix(other, "/t/marker."), "%s %s while %s is not durable", op, name, other)
			}
		}
		if op == "create" {
			unsynced = append(unsynced, name)
		}
	}
	for range 3 {
		require.NoError(t, useTable(fs))
	}
	require.GreaterOrEqual(t, created, 6)
	require.GreaterOrEqual(t, removed, 5)
}
