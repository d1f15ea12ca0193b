//go:build unix

package platform

import (
	"os"
	"syscall"
)

// OwnGroup returns the attributes that give a child its own process group, so that Ctrl-C on the
// terminal reaches only this process.
func OwnGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// Pause suspends a child that was started with Supervised.
func Pause(p *os.Process) error { return p.Signal(syscall.SIGSTOP) }

// Resume continues a paused child.
func Resume(p *os.Process) error { return p.Signal(syscall.SIGCONT) }

// KillSelf ends this process as kill -9 would: nothing is flushed, and no deferred call runs.
func KillSelf() {
	if err := syscall.Kill(os.Getpid(), syscall.SIGKILL); err != nil {
		panic("cannot kill this process: " + err.Error())
	}
	select {} // wait for the signal
}

// WasKilled reports whether a process ended through KillSelf or a signal, instead of exiting.
func WasKilled(s *os.ProcessState) bool { return !s.Exited() }
