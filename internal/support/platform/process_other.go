//go:build unix && !linux

package platform

import "syscall"

// Supervised is OwnGroup on this system. A paused child still ends with this process, because the kernel
// sends SIGHUP and SIGCONT to an orphaned process group.
func Supervised() *syscall.SysProcAttr { return OwnGroup() }
