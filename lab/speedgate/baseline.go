package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

const baselineFile = ".ci/baseline"

var errNotAnAncestor = errors.New("the baseline is not an ancestor of HEAD")

// A baseline is the commit whose costs the current code must not exceed.
type baseline struct {
	commit string
	reason string // why the baseline was last moved
}

// baselineLines is the content of baselineFile after its comments.
var baselineLines = regexp.MustCompile(`\A(?:#.*\n|\n)*commit ([0-9a-f]{40})\nreason (\S.*(?:\n +\S.*)*)\s*\z`)

func parseBaseline(text string) (baseline, error) {
	m := baselineLines.FindStringSubmatch(text)
	if m == nil {
		return baseline{}, fmt.Errorf(`%s must have a line "commit ID" with all 40 digits, and then a line "reason TEXT"`, baselineFile)
	}
	return baseline{commit: m[1], reason: strings.Join(strings.Fields(m[2]), " ")}, nil
}

// unpack writes the baseline's files into dir. A clone that lacks the commit fetches it.
//
// Errors: errNotAnAncestor, and those of git and tar.
func (b baseline) unpack(ctx context.Context, clone, dir string) error {
	git := func(args ...string) (string, error) { return runIn(ctx, clone, "git", args...) }
	answer, err := git("rev-parse", "--is-shallow-repository")
	if err != nil {
		return err
	}
	shallow := answer == "true"
	if _, err := git("cat-file", "-e", b.commit+"^{commit}"); err != nil {
		fetch := []string{"fetch", "--quiet", "origin", b.commit}
		if shallow { // the option would make a complete clone shallow
			fetch = append(fetch, "--depth=1")
		}
		if _, err := git(fetch...); err != nil {
			return fmt.Errorf("this clone lacks the commit in %s, and cannot fetch it: %w", baselineFile, err)
		}
	}
	// After a rebase, the old commit still exists in its author's clone, but in no other.
	if !shallow {
		if _, err := git("merge-base", "--is-ancestor", b.commit, "HEAD"); err != nil {
			return fmt.Errorf("%w; if a rebase has changed its id, write the new id into %s", errNotAnAncestor, baselineFile)
		}
	}
	archive := filepath.Join(dir, "baseline.tar")
	if _, err := git("archive", "--output", archive, b.commit); err != nil {
		return err
	}
	_, err = runIn(ctx, dir, "tar", "-xf", archive)
	return err
}

// runIn runs a program in a directory, and returns its standard output.
func runIn(ctx context.Context, dir, program string, args ...string) (string, error) {
	var complaints strings.Builder
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Stderr = dir, &complaints
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // so that it can end its children
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, strings.TrimSpace(complaints.String()))
	}
	return strings.TrimSpace(string(out)), nil
}
