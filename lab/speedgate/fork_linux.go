package main

import (
	"fmt"
	"syscall"
)

// saveInstructions makes cachegrind save its counts so far, in the file of the process id that it
// returns. Cachegrind writes only when a process ends, but a forked child inherits its parent's counts.
func saveInstructions() (pid int, err error) {
	pid, errno := forkAndExit()
	if errno != 0 {
		return 0, fmt.Errorf("fork: %w", errno)
	}
	// A raw call keeps the scheduler from running other goroutines meanwhile.
	for errno = syscall.EINTR; errno == syscall.EINTR; {
		_, _, errno = syscall.RawSyscall6(syscall.SYS_WAIT4, uintptr(pid), 0, 0, 0, 0, 0)
	}
	if errno != 0 {
		return 0, fmt.Errorf("wait for the fork: %w", errno)
	}
	return pid, nil
}

// forkAndExit starts a child that ends at once. The child has only one thread, so it must not enter
// the runtime, not even to grow its stack.
//
//go:nosplit
//go:norace
func forkAndExit() (int, syscall.Errno) {
	pid, _, errno := syscall.RawSyscall(syscall.SYS_CLONE, uintptr(syscall.SIGCHLD), 0, 0)
	if errno == 0 && pid == 0 {
		_, _, _ = syscall.RawSyscall(syscall.SYS_EXIT_GROUP, 0, 0, 0)
	}
	return int(pid), errno
}
