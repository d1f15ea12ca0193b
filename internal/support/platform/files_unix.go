//go:build unix

package platform

import (
	"errors"
	"os"
	"syscall"
)

// ReplacesOpenFiles says whether a file can be renamed, replaced or removed while it is open.
const ReplacesOpenFiles = true

func isBusy(error) bool { return false }

// KeepNewFilesPrivate sets the umask so that only the owner can access the files that this process
// creates.
func KeepNewFilesPrivate() { syscall.Umask(0o077) }

// MakePrivate takes all access to a regular file from users other than its owner. It leaves a file
// as it is if that is shared with only a chosen group, which is any but the process's own. It also
// leaves terminals, pipes and devices as they are.
func MakePrivate(f *os.File) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	mode := info.Mode()
	if !mode.IsRegular() || mode&0o077 == 0 {
		return nil
	}
	group := info.Sys().(*syscall.Stat_t).Gid
	if mode&0o007 == 0 && int(group) != os.Getegid() {
		return nil
	}
	return f.Chmod(mode &^ 0o077)
}

// LockedByOther locks a file until it is closed, and reports whether another process has the lock.
// It reports false on a file system without locks.
func LockedByOther(f *os.File) bool {
	// A POSIX lock would be released when any code in this process opens and closes the file.
	err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	return errors.Is(err, syscall.EWOULDBLOCK)
}

// SyncDir makes the entries of a directory durable.
func SyncDir(path string) error {
	d, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// OpenFileLimit returns how many files this process may have open, or 0 if that is unknown. The Go
// runtime has already raised the soft limit to the hard limit.
func OpenFileLimit() uint64 {
	var r syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &r) != nil {
		return 0
	}
	return uint64(r.Cur)
}
