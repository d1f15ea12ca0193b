package platform

import (
	"errors"
	"math"
	"os"

	"golang.org/x/sys/windows"
)

// ReplacesOpenFiles says whether a file can be renamed, replaced or removed while it is open.
const ReplacesOpenFiles = false

// isBusy reports whether an operation may have failed only because a file is open. Windows denies
// access if that is the file to be replaced.
func isBusy(err error) bool {
	return errors.Is(err, windows.ERROR_SHARING_VIOLATION) || errors.Is(err, windows.ERROR_ACCESS_DENIED)
}

// KeepNewFilesPrivate does nothing: a new file gets the permissions of its directory.
func KeepNewFilesPrivate() {}

// MakePrivate does nothing: a file has the permissions of its directory.
func MakePrivate(*os.File) error { return nil }

// LockedByOther locks a file until it is closed, and reports whether another process has the lock.
// It reports false on a file system without locks.
func LockedByOther(f *os.File) bool {
	// A lock on Windows also keeps others from reading, so it covers a byte far past the end.
	at := windows.Overlapped{OffsetHigh: math.MaxInt32}
	err := windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, &at)
	return errors.Is(err, windows.ERROR_LOCK_VIOLATION)
}

// SyncDir does nothing: Windows does not sync directories.
func SyncDir(string) error { return nil }

// OpenFileLimit returns 0, because Windows has no such limit.
func OpenFileLimit() uint64 { return 0 }
