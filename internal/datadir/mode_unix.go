//go:build unix

package datadir

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// keepPrivate makes a new file readable by its owner alone, before anything is in it. A file
// that is not the operating system's has no mode.
func keepPrivate(f vfs.File) error {
	if f.Fd() == vfs.InvalidFd {
		return nil
	}
	return syscall.Fchmod(int(f.Fd()), 0o600)
}

// closeToOthers lets nobody but its owner into a data directory, also one that an earlier version made. One that is another
// user's stays as it is.
func closeToOthers(fsys vfs.FS, path string) error {
	d, err := fsys.OpenDir(path)
	if err != nil {
		return fmt.Errorf("open directory %s: %w", path, err)
	}
	defer d.Close() // opened for reading: closing it loses nothing
	if d.Fd() == vfs.InvalidFd {
		return nil
	}
	if err := syscall.Fchmod(int(d.Fd()), 0o700); err != nil && !errors.Is(err, syscall.EPERM) {
		return fmt.Errorf("restrict the permissions of directory %s: %w", path, err)
	}
	return nil
}

// checkPrivate refuses a key file that others can read or write.
func checkPrivate(fsys vfs.FS, path string) error {
	f, err := fsys.Open(path)
	if err != nil {
		return err
	}
	defer f.Close() // opened for reading: closing it loses nothing
	if f.Fd() == vfs.InvalidFd {
		return nil
	}
	info, err := f.Stat()
	if err != nil {
		return fmt.Errorf("stat key file %s: %w", path, err)
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		return keyFileError(path, fmt.Sprintf("is accessible to other users (mode %#o)", mode), "run: chmod 600 "+path)
	}
	return nil
}

// fileNumber tells a file from others on its file system; 0: unknown.
func fileNumber(info vfs.FileInfo) uint64 {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(st.Ino)
	}
	return 0
}
