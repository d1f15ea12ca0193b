//go:build !unix

package supervisor

import (
	"errors"
	"os"
	"os/exec"
)

var errNoPause = errors.New("this operating system cannot pause a process")

// Detach does nothing on this system.
func Detach(*exec.Cmd) {}

func pauseProcess(*os.Process) error { return errNoPause }

func resumeProcess(*os.Process) error { return errNoPause }
