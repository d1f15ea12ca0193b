package store

import (
	"errors"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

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
	if err == nil || errors.Is(err, datadir.ErrDamaged) || !strings.Contains(err.Error(), "/t") || !strings.Contains(err.Error(), "this server must stop") {
		t.Errorf("%s: %v, want an error other than ErrDamaged that names the table and stops the server", what, err)
	}
}

// A bug in raftbank or a failed assertion in Pebble is no reason to replace a server, so it must
// not be reported as damage. A corrupt file must be.
func TestBugsAreNotDamage(t *testing.T) {
	skip.OnWindows(t, "to remove open files")
	dir := t.TempDir() + "/t"
	table, err := OpenPebble(vfs.Default, dir, PebbleOptions{})
	must(t, err)
	wantErrorNotDamage(t, "keys out of order", table.Ingest(descendingRun))
	must(t, table.Ingest(oneRun))
	p := table.(*pebbleTable)
	wantErrorNotDamage(t, "a bug", p.call("test", func() error { return errors.New("an assertion has failed") }))
	if err := p.call("test", func() error { return pebble.ErrCorruption }); !errors.Is(err, datadir.ErrDamaged) {
		t.Errorf("corruption: %v, want ErrDamaged", err)
	}
	must(t, table.Close())
	// Use an empty table. Otherwise Pebble might notice its missing files first, and report damage.
	dir += "-empty"
	if table, err = OpenPebble(vfs.Default, dir, PebbleOptions{}); err != nil {
		t.Fatal(err)
	}
	must(t, vfs.Default.RemoveAll(dir))
	wantErrorNotDamage(t, "no directory for a run", table.Ingest(oneRun))
	must(t, table.Close())
}
