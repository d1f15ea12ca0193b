package datadir

import (
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestPresetPebbleFormatSavesTheUpgrades(t *testing.T) {
	fsys := vfs.NewMem()
	require.NoError(t, PresetPebbleFormat(fsys, "index", uint64(pebble.FormatValueSeparation)))

	upgrades := 0
	events := &pebble.EventListener{FormatUpgrade: func(pebble.FormatMajorVersion) { upgrades++ }}
	db, err := pebble.Open("index", &pebble.Options{FS: fsys, FormatMajorVersion: pebble.FormatValueSeparation, EventListener: events})
	require.NoError(t, err)
	defer db.Close()
	require.Equal(t, pebble.FormatValueSeparation, db.FormatMajorVersion())
	require.Zero(t, upgrades)
}

func TestPresetPebbleFormatLeavesADatabaseAlone(t *testing.T) {
	fsys := vfs.NewMem()
	db, err := pebble.Open("index", &pebble.Options{FS: fsys, FormatMajorVersion: pebble.FormatMinSupported})
	require.NoError(t, err)
	require.NoError(t, db.Close())
	before, err := fsys.List("index")
	require.NoError(t, err)

	require.NoError(t, PresetPebbleFormat(fsys, "index", uint64(pebble.FormatValueSeparation)))
	after, err := fsys.List("index")
	require.NoError(t, err)
	require.ElementsMatch(t, before, after)
}
