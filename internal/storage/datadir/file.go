package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// TempSuffix ends the name of every incomplete file. Open removes such files from the data
// directory.
const TempSuffix = ".tmp"

// maxSmallFile bounds the files that are read as a whole, in bytes.
const maxSmallFile = 64 << 10

func isNotExist(err error) bool { return errors.Is(err, fs.ErrNotExist) }

// readSmall reads at most maxSmallFile+1 bytes of a file. The extra byte lets the caller detect a
// file that is too large.
func readSmall(fsys vfs.FS, name string) ([]byte, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	raw, err := io.ReadAll(io.LimitReader(f, maxSmallFile+1))
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return raw, nil
}

// WriteAtomic durably creates or replaces the file name. After a crash or an error, the file has
// either its old or its new content.
func WriteAtomic(fsys vfs.FS, name string, data []byte) error {
	tmp := name + TempSuffix
	if err := writeNew(fsys, tmp, data); err != nil {
		return err
	}
	if err := fsys.Rename(tmp, name); err != nil {
		return fmt.Errorf("rename %s to %s: %w", tmp, name, err)
	}
	return SyncDir(fsys, fsys.PathDir(name))
}

// writeNew creates a file that only its owner can read, and writes and syncs it.
func writeNew(fsys vfs.FS, name string, data []byte) error {
	f, err := fsys.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return fmt.Errorf("create %s: %w", name, err)
	}
	if err = keepPrivate(f); err == nil {
		_, err = f.Write(data)
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	return nil
}

// SyncDir syncs a directory, which makes the creation, renaming and removal of its files durable.
func SyncDir(fsys vfs.FS, path string) error {
	d, err := fsys.OpenDir(path)
	if err != nil {
		return fmt.Errorf("open directory %s: %w", path, err)
	}
	if err = errors.Join(d.Sync(), d.Close()); err != nil {
		return fmt.Errorf("sync directory %s: %w", path, err)
	}
	return nil
}

// MakeDir durably creates path and its missing parents. It syncs the entries of path and its parent
// even if they exist, because another process may have just created them without syncing.
func MakeDir(fsys vfs.FS, path string) error {
	return makeDir(fsys, path, 2) // the data directory, and the one that holds all servers' directories
}

// makeDir implements MakeDir. sync is the number of trailing path elements whose entries are synced
// even if they exist.
func makeDir(fsys vfs.FS, path string, sync int) error {
	parent := fsys.PathDir(path)
	if parent == path {
		return nil
	}
	_, missing := fsys.Stat(path)
	if missing == nil && sync == 0 {
		return nil
	}
	if err := makeDir(fsys, parent, max(0, sync-1)); err != nil {
		return err
	}
	if missing != nil {
		if err := fsys.MkdirAll(path, 0o700); err != nil {
			return fmt.Errorf("create directory %s: %w", path, err)
		}
	}
	err := SyncDir(fsys, parent)
	if isNotExist(err) || errors.Is(err, fs.ErrPermission) {
		return nil // a parent that is not readable belongs to another user, and is not new
	}
	return err
}
