package store

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// The number is spelled out so that no update of Pebble can change what is written to disk.
func TestPebbleFormatIsTheReleasedOne(t *testing.T) {
	table, err := OpenPebble(vfs.NewMem(), "/index", PebbleOptions{})
	must(t, err)
	defer table.Close()
	if got := table.(*pebbleTable).db.FormatMajorVersion(); got != 24 {
		t.Errorf("the id index has Pebble format %d, but 0.2.0 reads at most 24", got)
	}
}
