//go:build unix

package cli

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
)

// keepPrivate makes every file of this process readable by its owner alone: data directories, logs, recorded histories.
func keepPrivate() { syscall.Umask(0o077) }

// setProcessGroup makes the command the leader of its own process group, and asks the system to
// kill it when its parent dies, where the system can.
func setProcessGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	dieWithParent(cmd.SysProcAttr)
}

func pauseProcess(p *os.Process) error { return p.Signal(syscall.SIGSTOP) }

func resumeProcess(p *os.Process) error { return p.Signal(syscall.SIGCONT) }

// lockedByOther locks a file until it is closed, and reports whether another process has the lock.
// The lock only improves a message, because every server locks its own directory, so a file system
// without locks is no error. It uses flock: a POSIX lock would be released when the search for data
// directories opens and closes the file.
func lockedByOther(f *os.File) bool {
	return errors.Is(syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}
