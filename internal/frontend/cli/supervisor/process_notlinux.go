//go:build unix && !linux

package supervisor

import "syscall"

// dieWithParent does nothing on this system. A paused child still ends, because the kernel sends
// SIGHUP and SIGCONT to an orphaned process group.
func dieWithParent(*syscall.SysProcAttr) {}
