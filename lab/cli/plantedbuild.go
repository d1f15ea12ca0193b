package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"raftbank/lab/planted/overlay"
)

// plantsBugs reports whether a command line needs a build with the planted bugs.
func plantsBugs(args []string) bool {
	hasFlag := func(names ...string) bool {
		return slices.ContainsFunc(args, func(arg string) bool {
			name, _, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
			return strings.HasPrefix(arg, "-") && slices.Contains(names, name)
		})
	}
	return len(args) > 0 && (args[0] == "planted" || hasFlag("planted")) && !hasFlag("h", "help")
}

// runWithPlantedBugs builds raftlab with the planted bugs from the source in the working directory,
// runs the command line with it, and returns its exit code.
func (a *App) runWithPlantedBugs(ctx context.Context, args []string) (int, error) {
	out, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "raftbank").Output()
	if err != nil {
		return 0, usageError("planted bugs are built from source: run this command in a checkout of raftbank, with Go installed")
	}
	root := strings.TrimSpace(string(out))
	dir, err := os.MkdirTemp("", "raftlab-planted-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	mutated, err := overlay.Write(root, dir)
	if err != nil {
		return 0, err
	}
	program := filepath.Join(dir, "raftlab")
	build := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-ldflags=-w", "-overlay", mutated, "-o", program, "./cmd/raftlab")
	build.Dir, build.Stderr = root, a.Err
	if err := build.Run(); err != nil {
		return 0, errors.Join(ctx.Err(), fmt.Errorf("build raftlab with the mutations in %s: %w", overlay.Mutations, err))
	}

	// Ctrl-C reaches the child through the terminal, so only SIGTERM is forwarded.
	terminated, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	child := exec.CommandContext(terminated, program, args...)
	child.Cancel = func() error { return child.Process.Signal(syscall.SIGTERM) }
	child.Stdin, child.Stdout, child.Stderr = a.In, a.Out, a.Err
	err = child.Run()
	if child.ProcessState == nil || !child.ProcessState.Exited() {
		return 0, err
	}
	return child.ProcessState.ExitCode(), nil
}
