package datadir

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// MovedName is the file that marks a data directory whose bank continues elsewhere. Only its name
// counts. An operator deletes it to go back.
const MovedName = "MOVED"

// MarkMoved durably records that the bank with the id successor continues the data directory at path.
func MarkMoved(fsys vfs.FS, path, successor string) error {
	text := fmt.Sprintf("This bank has moved to bank %s. No server starts on this directory while this file exists.\n", successor)
	return WriteAtomic(fsys, fsys.PathJoin(path, MovedName), []byte(text))
}

// IsMoved reports whether the data directory at path has the mark of MarkMoved.
func IsMoved(fsys vfs.FS, path string) bool {
	_, err := fsys.Stat(fsys.PathJoin(path, MovedName))
	return err == nil
}
