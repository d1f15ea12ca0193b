package datadir

import (
	"io/fs"
	"os"
	"slices"
)

// Contents returns the entries of a directory except lost+found, which is at the root of every new
// ext4 volume. A directory without contents counts as empty.
func Contents(dir string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e.Name() == "lost+found" && e.IsDir() }), err
}
