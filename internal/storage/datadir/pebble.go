package datadir

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// PresetPebbleFormat makes Pebble create a new database in dir directly in its final format. It
// creates dir if necessary, and does nothing if dir has any file.
//
// Pebble would otherwise start with its oldest format and upgrade step by step, with up to three
// syncs for each. The marker needs no sync of its own: if a crash loses it, Pebble takes those steps.
func PresetPebbleFormat(fsys vfs.FS, dir string, format uint64) error {
	if err := fsys.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	names, err := fsys.List(dir)
	if err != nil || len(names) > 0 {
		return err
	}
	marker, err := fsys.Create(fsys.PathJoin(dir, fmt.Sprintf("marker.format-version.000001.%03d", format)), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	return marker.Close()
}
