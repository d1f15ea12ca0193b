package store

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/scrub"
)

func TestManifestIsVerifiedWhileItGrows(t *testing.T) {
	fs := vfs.NewMem()
	table, err := OpenPebble(fs, "/t", PebbleOptions{})
	must(t, err)
	defer table.Close()
	damage := func() string {
		result, err := table.(*pebbleTable).files.Verify(scrub.Span{To: 1}, 0)
		must(t, err)
		return result.Damage
	}
	for i := range 20 {
		must(t, table.Stage(Batch{{checkpointKey, fmt.Append(nil, i)}}))
		done := make(chan error)
		go func() { done <- table.Commit() }()
		if text := damage(); text != "" {
			t.Errorf("a false alarm: %s", text)
		}
		must(t, <-done)
	}
}

func TestDamageToAnyByteOfTheManifestIsFound(t *testing.T) {
	fs := vfs.NewMem()
	table, err := OpenPebble(fs, "/t", PebbleOptions{})
	must(t, err)
	defer table.Close()
	must(t, table.Stage(Batch{{checkpointKey, []byte("head")}}))
	must(t, table.Commit())
	names, err := pebble.Peek("/t", fs)
	must(t, err)
	intact := readAll(t, fs, names.ManifestFilename)
	for i := range intact {
		flipped := bytes.Clone(intact)
		flipped[i] ^= 1
		for _, content := range [][]byte{flipped, intact[:i]} {
			overwrite(t, fs, names.ManifestFilename, content)
			if table.(*pebbleTable).files.verifyManifest() == nil {
				t.Errorf("damage at byte %d was not found", i)
			}
		}
	}
}
