//go:build unix

package supervisor

import (
	"os"
	"os/exec"
	"syscall"
)

// Detach gives a command its own process group. Where possible, the system also kills the command
// when this process dies.
func Detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	dieWithParent(cmd.SysProcAttr)
}

func pauseProcess(p *os.Process) error { return p.Signal(syscall.SIGSTOP) }

func resumeProcess(p *os.Process) error { return p.Signal(syscall.SIGCONT) }
