package store

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/skip"
)

// descendingRun yields keys in the wrong order, as only a bug in raftbank would.
func descendingRun(yield func(key, value []byte) bool) {
	_ = yield([]byte("b"), nil) && yield([]byte("a"), nil)
}

// wantErrorNotDamage checks that err stops the server but is not ErrDamaged, which would make the
// operator replace the server.
func wantErrorNotDamage(t *testing.T, what string, err error) {
	t.Helper()
	require.Error(t, err, what)
	require.NotErrorIs(t, err, datadir.ErrDamaged, what)
	require.ErrorContains(t, err, "/t", what)
	require.ErrorContains(t, err, "this server must stop", what)
}

// A bug in raftbank or a failed assertion in Pebble is no reason to replace a server, so it must
// not be reported as damage. A corrupt file must be.
func TestBugsAreNotDamage(t *testing.T) {
	skip.OnWindows(t, "to remove open files")
	dir := t.TempDir() + "/t"
	table, err := OpenPebble(vfs.Default, dir, PebbleOptions{})
	require.NoError(t, err)
	wantErrorNotDamage(t, "keys out of order", table.Ingest(descendingRun))
	require.NoError(t, table.Ingest(oneRun))
	p := table.(*pebbleTable)
	wantErrorNotDamage(t, "a bug", p.call("test", func() error { return errors.New("an assertion has failed") }))
	require.ErrorIs(t, p.call("test", func() error { return pebble.ErrCorruption }), datadir.ErrDamaged, "corruption")
	require.NoError(t, table.Close())
	// Use an empty table. Otherwise Pebble might notice its missing files first, and report damage.
	dir += "-empty"
	table, err = OpenPebble(vfs.Default, dir, PebbleOptions{})
	require.NoError(t, err)
	require.NoError(t, vfs.Default.RemoveAll(dir))
	wantErrorNotDamage(t, "no directory for a run", table.Ingest(oneRun))
	require.NoError(t, table.Close())
}
