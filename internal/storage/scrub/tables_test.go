package scrub

import (
	"fmt"
	"io"
	"slices"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/datadir"
)

func TestDamageToAnyByteOfATableIsFound(t *testing.T) {
	must := func(err error) {
		t.Helper()
		require.NoError(t, err)
	}
	fs := vfs.NewMem()
	o := &pebble.Options{FS: fs, FormatMajorVersion: pebble.FormatValueSeparation, DisableTableStats: true}
	o.Levels[0].FilterPolicy, o.Levels[0].BlockSize = bloom.FilterPolicy(10), 256
	db, err := pebble.Open("db", o)
	must(err)
	defer db.Close()
	for range 2 { // a snapshot keeps two values of each key, as a pinned checkpoint does
		for i := range 20 {
			must(db.Set(fmt.Append(nil, "key", i), fmt.Append(nil, "the value of key ", i), pebble.NoSync))
		}
		defer db.NewSnapshot().Close()
	}
	must(db.Flush())
	tables := Tables{DB: db, FS: fs, Dir: "db"}
	end, _, err := tables.Size()
	must(err)
	damage := func() string {
		r, err := tables.Verify(Span{To: end}, 0)
		must(err)
		return r.Damage
	}
	require.Empty(t, damage())

	// Flip a bit in each byte of the table in turn.
	name := fmt.Sprintf("db/%06d.sst", end-1)
	f, err := fs.Open(name)
	must(err)
	intact, err := io.ReadAll(f)
	must(err)
	var missed []int
	for i := range intact {
		content := slices.Clone(intact)
		content[i] ^= 1 << (i % 8)
		must(datadir.WriteAtomic(fs, name, content))
		if damage() == "" {
			missed = append(missed, i)
		}
	}
	require.Empty(t, missed)

	// A missing file is damage too.
	must(fs.Remove(name))
	require.NotEmpty(t, damage(), "a missing file was not found")

	// A lack of file descriptors is only an error.
	tables.FS = errorfs.Wrap(fs, errorfs.InjectorFunc(func(errorfs.Op) error { return syscall.EMFILE }))
	r, err := tables.Verify(Span{To: end}, 0)
	require.Error(t, err)
	require.Empty(t, r.Damage)
}
