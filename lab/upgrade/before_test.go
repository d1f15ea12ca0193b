//go:build upgrade

package upgrade

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"raftbank/lab/process"
)

// before is the commit of the version from which people upgrade to this one. Each release moves it.
const before = "8c4924efb01d57bb22836e75ceebadab56de82c1"

var oldProgram = flag.String("before", "", "the raftbank program of the version before (default: build it)")

// newProgram and beforeProgram build each program once for all tests.
var newProgram, beforeProgram func() (string, error)

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "raftbank-upgrade-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	newProgram = sync.OnceValues(func() (string, error) { return process.Build(dir, "raftbank") })
	beforeProgram = sync.OnceValues(func() (string, error) {
		if *oldProgram != "" {
			return *oldProgram, nil
		}
		return buildBefore(dir)
	})
	m.Run()
}

// buildBefore builds the program of the version before. A clone without its history asks where it came from. Error: the commit cannot be had, or not built.
func buildBefore(dir string) (string, error) {
	git := func(args ...string) error {
		out, err := exec.Command("git", args...).CombinedOutput()
		if err != nil {
			return fmt.Errorf("git %v: %w: %s", args, err, out)
		}
		return nil
	}
	if git("cat-file", "-e", before+"^{commit}") != nil {
		if err := git("fetch", "--quiet", "--depth", "1", "origin", before); err != nil {
			return "", err
		}
	}
	source, packed := filepath.Join(dir, "before"), filepath.Join(dir, "before.tar")
	if err := os.Mkdir(source, 0o700); err != nil {
		return "", err
	}
	if err := git("-C", "../..", "archive", "--output", packed, before); err != nil {
		return "", err
	}
	if out, err := exec.Command("tar", "-xf", packed, "-C", source).CombinedOutput(); err != nil {
		return "", fmt.Errorf("unpack %s: %w: %s", packed, err, out)
	}
	program := filepath.Join(dir, "raftbank-before")
	build := exec.Command("go", "build", "-buildvcs=false", "-o", program, "./cmd/raftbank")
	build.Dir = source
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the version before: %w: %s", err, out)
	}
	return program, nil
}
