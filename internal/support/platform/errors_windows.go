package platform

import (
	"syscall"

	"golang.org/x/sys/windows"
)

// equivalents returns the errors that Windows has in place of a Unix error. Package syscall defines
// the Unix names on Windows too, but with numbers that no system call returns.
func equivalents(number syscall.Errno) []syscall.Errno {
	switch number {
	case syscall.EADDRINUSE:
		// Windows has no privileged ports. It denies access to one that is reserved, as Hyper-V and
		// WSL do with whole ranges, or that another socket has for its exclusive use.
		return []syscall.Errno{windows.WSAEADDRINUSE, windows.WSAEACCES}
	case syscall.ECONNREFUSED:
		return []syscall.Errno{windows.WSAECONNREFUSED, windows.ERROR_CONNECTION_REFUSED}
	case syscall.ECONNRESET:
		return []syscall.Errno{windows.WSAECONNRESET, windows.ERROR_NETNAME_DELETED}
	case syscall.ECONNABORTED:
		return []syscall.Errno{windows.WSAECONNABORTED, windows.ERROR_CONNECTION_ABORTED}
	case syscall.EPIPE:
		return []syscall.Errno{windows.WSAESHUTDOWN, windows.ERROR_BROKEN_PIPE, windows.ERROR_NO_DATA}
	case syscall.ENOSPC:
		return []syscall.Errno{windows.ERROR_DISK_FULL, windows.ERROR_HANDLE_DISK_FULL}
	case syscall.EDQUOT:
		return []syscall.Errno{windows.ERROR_DISK_QUOTA_EXCEEDED}
	case syscall.EROFS:
		return []syscall.Errno{windows.ERROR_WRITE_PROTECT}
	case syscall.EIO:
		return []syscall.Errno{windows.ERROR_CRC, windows.ERROR_IO_DEVICE, windows.ERROR_READ_FAULT, windows.ERROR_SECTOR_NOT_FOUND}
	case syscall.EAGAIN:
		return []syscall.Errno{windows.ERROR_SHARING_VIOLATION, windows.ERROR_LOCK_VIOLATION}
	}
	return nil
}
