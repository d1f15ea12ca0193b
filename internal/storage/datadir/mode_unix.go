//go:build unix

package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// keepPrivate makes a new file accessible only to its owner. It must be called before anything is
// written. It does nothing for a file without a descriptor, such as an in-memory one.
func keepPrivate(f vfs.File) error {
	if f.Fd() == vfs.InvalidFd {
		return nil
	}
	return syscall.Fchmod(int(f.Fd()), 0o600)
}

// closeToOthers makes a data directory accessible only to its owner, even if an earlier version
// created it with wider permissions. A directory that another user owns is left unchanged.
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

// checkPrivate refuses a key file that other users can read or write.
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
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return nil
	}
	groups, _ := syscall.Getgroups() // without them only the primary group counts
	return checkAccess(path, info.Mode().Perm(), st.Uid, slices.Contains(append(groups, syscall.Getegid()), int(st.Gid)))
}

// checkAccess allows a key file that only its owner can use. If that owner is root, one of this
// process's groups may also read it: that is how Kubernetes mounts a secret for a pod's fsGroup.
func checkAccess(path string, mode fs.FileMode, owner uint32, ownGroup bool) error {
	if mode&0o077 == 0 || mode&0o077 == 0o040 && owner == 0 && ownGroup {
		return nil
	}
	remedy := "run: chmod 600 " + path
	if owner == 0 && syscall.Geteuid() != 0 {
		remedy = fmt.Sprintf("give it mode 0440 and a group of this process, such as %d; in Kubernetes, set defaultMode: 0440 and fsGroup", syscall.Getegid())
	}
	return keyFileError(path, fmt.Sprintf("is accessible to other users (mode %#o)", mode), remedy)
}

// fileNumber returns a file's inode number, or 0 if it is unknown.
func fileNumber(info vfs.FileInfo) uint64 {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(st.Ino)
	}
	return 0
}
