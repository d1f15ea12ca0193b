package platform

import (
	"errors"
	"slices"
	"syscall"
)

// ErrUnreadable is the error of a disk that cannot read a block. Test for it with IsUnreadable.
const ErrUnreadable = syscall.EIO

// IsAddrInUse reports whether another socket has the address that a program tried to listen on, or
// Windows has reserved its port.
func IsAddrInUse(err error) bool { return is(err, syscall.EADDRINUSE) }

// IsConnRefused reports whether a machine answered that nothing listens on a port.
func IsConnRefused(err error) bool { return is(err, syscall.ECONNREFUSED) }

// IsConnLost reports whether the other side has reset a connection, or closed it before a write.
func IsConnLost(err error) bool {
	return is(err, syscall.ECONNRESET, syscall.ECONNABORTED, syscall.EPIPE)
}

// IsDiskFull reports whether a disk, or the user's quota on it, has no space left.
func IsDiskFull(err error) bool { return is(err, syscall.ENOSPC, syscall.EDQUOT) }

// IsReadOnly reports whether a write failed because the file system is mounted read-only.
func IsReadOnly(err error) bool { return is(err, syscall.EROFS) }

// IsUnreadable reports whether a disk failed to read a block.
func IsUnreadable(err error) bool { return is(err, ErrUnreadable) }

// IsNotDir reports whether a path leads through something that is not a directory.
func IsNotDir(err error) bool { return is(err, syscall.ENOTDIR) }

// IsLockHeld reports whether an attempt to lock a file failed because another process has the lock.
func IsLockHeld(err error) bool { return is(err, syscall.EAGAIN, syscall.EACCES) } // POSIX allows either

// is reports whether err is one of some Unix errors, or what this system returns in their place.
func is(err error, numbers ...syscall.Errno) bool {
	matches := func(number syscall.Errno) bool { return errors.Is(err, number) }
	for _, number := range numbers {
		if matches(number) || slices.ContainsFunc(equivalents(number), matches) {
			return true
		}
	}
	return false
}
