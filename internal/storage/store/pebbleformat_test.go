package store

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// The number is spelled out so that no update of Pebble can change what is written to disk.
func TestPebbleFormatIsTheReleasedOne(t *testing.T) {
	table, err := OpenPebble(vfs.NewMem(), "/index", PebbleOptions{})
	require.NoError(t, err)
	defer table.Close()
	require.EqualValues(t, 24, table.(*pebbleTable).db.FormatMajorVersion())
}
