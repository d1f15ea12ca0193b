//go:build unix

package httpapi

import "syscall"

// openFileLimit returns how many files this process may have open, or 0 if that is not known.
func openFileLimit() uint64 {
	var r syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &r) != nil {
		return 0
	}
	return uint64(r.Cur)
}
