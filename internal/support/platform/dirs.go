package platform

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
)

// Contents returns the entries of a directory except those that belong to its file system. A
// directory without contents counts as empty.
func Contents(dir string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	return slices.DeleteFunc(entries, IsLostAndFound), err
}

// IsLostAndFound reports whether an entry is the directory that is at the root of every new ext4
// volume, and that only root may read.
func IsLostAndFound(e fs.DirEntry) bool { return e.Name() == "lost+found" && e.IsDir() }

// TempDirError adds the remedy to a failure to write in the directory for temporary files.
func TempDirError(err error) error {
	return fmt.Errorf("cannot write temporary files (set TMPDIR to a directory with free space): %w", err)
}
