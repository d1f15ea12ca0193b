package store

import (
	"bytes"
	"encoding/binary"
	"regexp"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
)

// mustBeFormatError wants an error of the given kind that contains want, and that neither calls the
// data damaged nor advises discarding it.
func mustBeFormatError(t *testing.T, err, kind error, want string) {
	t.Helper()
	require.ErrorIs(t, err, kind)
	require.NotErrorIs(t, err, datadir.ErrDamaged)
	text := err.Error()
	require.Contains(t, text, want)
	require.Contains(t, text, testDir)
	require.Contains(t, text, "Keep the data as it is")
	require.Empty(t, regexp.MustCompile(`damage|empty|move|replace`).FindString(text))
}

// checkpointed returns a running store with a durable checkpoint that covers several blocks of history.
func checkpointed(t *testing.T) *storeRun {
	r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 1)
	r.start()
	for r.durable.Rows < 4*blockRows || r.store.Busy() {
		require.NoError(t, r.step())
	}
	return r
}

// TestUnknownCheckpointFormat changes the version of the store's checkpoint, and of the ledger's
// inside it. Open refuses the first, and State the second.
func TestUnknownCheckpointFormat(t *testing.T) {
	for _, c := range []struct {
		behind  string // the bytes that precede the version byte
		version byte
		kind    error
		want    string
	}{
		{"", 1, datadir.ErrOlderFormat, "the checkpoint has format version 1, but this program reads only versions 2 to 10: it was written by an older"},
		{"", 11, datadir.ErrNewerFormat, "the checkpoint has format version 11, but this program reads only versions 2 to 10: it was written by a newer"},
		{"RBCHECK", 2, datadir.ErrOlderFormat, "the ledger checkpoint has format version 2, but this program reads only versions 4 to 12: it was written by raftbank 0.1"},
		{"RBCHECK", 13, datadir.ErrNewerFormat, "the ledger checkpoint has format version 13, but this program reads only versions 4 to 12: it was written by a newer"},
	} {
		r := checkpointed(t)
		require.NoError(t, r.store.Close())
		value, _, err := r.table.Get(checkpointKey, nil)
		require.NoError(t, err)
		value = bytes.Clone(value[:len(value)-4])
		value[bytes.Index(value, []byte(c.behind))+len(c.behind)] = c.version
		require.NoError(t, r.table.Apply(Batch{{checkpointKey, binary.LittleEndian.AppendUint32(value, datadir.Checksum(0, value))}}))

		s, err := Open(r.dir, Options{Table: func(string) (Table, error) { return r.table, nil }})
		if c.behind != "" {
			require.NoError(t, err)
			_, err = s.State(1)
			require.NoError(t, s.Close())
		}
		mustBeFormatError(t, err, c.kind, c.want)
	}
}

// TestUnknownRowFormat reads a row of an unknown kind from an intact block of the history.
func TestUnknownRowFormat(t *testing.T) {
	h := checkpointed(t).store.history
	const kindOffset = 96
	h.block(0)[ledger.RowSize+kindOffset] = 200 // in the cache, which is behind the checksum
	read := func() (err error) {
		defer catchReadError(&err)
		h.Read(1, new(ledger.Row))
		return nil
	}
	mustBeFormatError(t, read(), datadir.ErrNewerFormat, "unknown row kind 200")
}

// TestUnknownIndexFormat opens an id index whose format is too old, or too new, for pebble.
func TestUnknownIndexFormat(t *testing.T) {
	for _, version := range []string{"001", "999"} {
		mem := vfs.NewMem()
		require.NoError(t, mem.MkdirAll(testDir, 0o700))
		overwrite(t, mem, testDir+"/marker.format-version.000001."+version, nil)
		_, err := OpenPebble(mem, testDir, PebbleOptions{})
		mustBeFormatError(t, err, datadir.ErrNewerFormat, "format that this program does not support")
	}
}
