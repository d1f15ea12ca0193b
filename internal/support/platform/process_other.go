//go:build !linux

package platform

import "syscall"

// Supervised is OwnGroup on this system. A paused child still ends with this process: Unix sends
// SIGHUP and SIGCONT to an orphaned process group, and on Windows, Pause arranges it.
func Supervised() *syscall.SysProcAttr { return OwnGroup() }
