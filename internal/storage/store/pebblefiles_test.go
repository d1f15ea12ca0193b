package store

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/scrub"
)

func TestManifestIsVerifiedWhileItGrows(t *testing.T) {
	fs := vfs.NewMem()
	table, err := OpenPebble(fs, "/t", PebbleOptions{})
	require.NoError(t, err)
	defer table.Close()
	damage := func() string {
		result, err := table.(*pebbleTable).files.Verify(scrub.Span{To: 1}, 0)
		require.NoError(t, err)
		return result.Damage
	}
	for i := range 20 {
		require.NoError(t, table.Stage(Batch{{checkpointKey, fmt.Append(nil, i)}}))
		done := make(chan error)
		go func() { done <- table.Commit() }()
		require.Empty(t, damage(), "a false alarm")
		require.NoError(t, <-done)
	}
}

func TestDamageToAnyByteOfTheManifestIsFound(t *testing.T) {
	fs := vfs.NewMem()
	table, err := OpenPebble(fs, "/t", PebbleOptions{})
	require.NoError(t, err)
	defer table.Close()
	require.NoError(t, table.Stage(Batch{{checkpointKey, []byte("head")}}))
	require.NoError(t, table.Commit())
	names, err := pebble.Peek("/t", fs)
	require.NoError(t, err)
	intact := readAll(t, fs, names.ManifestFilename)
	for i := range intact {
		flipped := bytes.Clone(intact)
		flipped[i] ^= 1
		for _, content := range [][]byte{flipped, intact[:i]} {
			overwrite(t, fs, names.ManifestFilename, content)
			require.Error(t, table.(*pebbleTable).files.verifyManifest(), "damage at byte %d was not found", i)
		}
	}
}
