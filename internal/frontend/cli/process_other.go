//go:build !unix

package cli

import (
	"errors"
	"os"
	"os/exec"
)

var errNoPause = errors.New("this operating system cannot pause a process")

// keepPrivate does nothing where files have no such mode.
func keepPrivate() {}

func setProcessGroup(*exec.Cmd) {}

func pauseProcess(*os.Process) error { return errNoPause }

func resumeProcess(*os.Process) error { return errNoPause }

// lockedByOther cannot tell without flock. Every server still locks its own directory.
func lockedByOther(*os.File) bool { return false }
