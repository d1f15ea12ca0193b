//go:build unix

package store

import (
	"os"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
)

func TestCheckerNoticesADeletedOrReplacedFile(t *testing.T) {
	d, err := datadir.Open(vfs.Default, t.TempDir()+"/data", datadir.Identity{Server: 1, Shard: 1, Incarnation: 1})
	require.NoError(t, err)
	defer d.Close()
	h, err := openHistory(d, d.File("state"), historyEnd{}, Options{})
	require.NoError(t, err)
	defer h.Close()
	for range blockRows {
		require.NoError(t, h.appendRaw(make([]byte, ledger.RowSize)))
	}
	require.NoError(t, h.writeOut())
	name := h.fileName(0)
	content := readAll(t, vfs.Default, name)
	check := func(state string, want error) {
		_, err := h.checker().Check(0, 1)
		require.ErrorIs(t, err, want, state)
	}
	check("intact", nil)
	require.NoError(t, os.Remove(name))
	check("deleted", datadir.ErrGone)
	require.NoError(t, os.WriteFile(name, content, 0o600))
	check("replaced", datadir.ErrGone)

	// The advice for a single file is to restart, which would found a new bank in an empty directory.
	require.NoError(t, os.Rename(d.File(""), d.File("")+"-moved"))
	_, err = h.checker().Check(0, 1)
	require.Error(t, err)
	require.True(t, strings.HasPrefix(err.Error(), "data directory "), err.Error())
}

// renamingFS calls renamed before a rename returns.
type renamingFS struct {
	vfs.FS
	renamed func()
}

func (f *renamingFS) Rename(from, to string) error {
	defer f.renamed()
	return f.FS.Rename(from, to)
}

func TestFileThatIsBeingReplacedIsNotGone(t *testing.T) {
	disk := &renamingFS{FS: vfs.Default, renamed: func() {}}
	r := newPackRunIn(t, disk, t.TempDir())
	defer r.h.dir.Close()
	defer r.h.Close()
	s := &Store{dir: r.h.dir, history: r.h}
	watch := s.dir.Watch()
	renames := 0
	check := func() {
		require.Empty(t, watch.Check(s.Files()[1:]))
		require.Zero(t, checkAll(t, r.h).Damaged)
	}

	// The name already leads to the packed file, and readers still get the plain one.
	check()
	disk.renamed = func() {
		renames++
		check()
	}
	r.packAll()
	require.Equal(t, packFullFiles, renames)
	check()
}
