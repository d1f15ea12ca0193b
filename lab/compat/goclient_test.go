//go:build compat

package compat

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const apidiffVersion = "v0.0.0-20261211212107-2c960c75c82f"

// apidiff runs apidiff on a package of a source tree. -trimpath keeps local paths out of what it writes.
func apidiff(t *testing.T, source, pkg string, args ...string) string {
	t.Helper()
	binary := filepath.Join(scratch, "apidiff")
	if _, err := os.Stat(binary); err != nil {
		tool(t, scratch, "env", "GOBIN="+scratch, "go", "install", "golang.org/x/exp/cmd/apidiff@"+apidiffVersion)
	}
	args = append([]string{"GOFLAGS=-buildvcs=false -trimpath", binary}, args...)
	return tool(t, source, "env", append(args, "raftbank/"+pkg)...)
}

// TestGoAPI checks that packages client and api have changed only in ways that keep programs compiling.
func TestGoAPI(t *testing.T) {
	for _, r := range releases(t) {
		if r == first {
			continue // 8c4924e changed client.Open
		}
		api, err := filepath.Abs(r.file("client.api"))
		must(t, err)
		changes := withoutMoves(apidiff(t, "../..", "client", "-incompatible", api))
		// apidiff does not look into the types of another package, so package api is compared by itself.
		if own := filepath.Join(filepath.Dir(api), "api.api"); exists(own) {
			changes += apidiff(t, "../..", "api", "-incompatible", own)
		} else { // the release declared these types in client, beside names that are still there
			changes += removedName.ReplaceAllString(apidiff(t, "../..", "api", "-incompatible", api), "")
		}
		if changes != "" {
			t.Errorf("incompatible with %s:\n%s", r, changes)
		}
	}
}

var (
	removedName = regexp.MustCompile(`(?m)^- \w+: removed$\n?`)
	changedType = regexp.MustCompile(`^- \S+: changed from (.*) to (.*)$`)
	typeOfAPI   = regexp.MustCompile(`raftbank/api\.(\w+)`)
)

// withoutMoves removes the one exception from a report of apidiff. If client.T has become an alias
// of api.T, programs still compile, but apidiff objects to T and to every declaration that uses it.
// Such a line is dropped if it shows no other difference.
func withoutMoves(report string) (rest string) {
	lines := strings.Split(strings.TrimSpace(report), "\n")
	oldName := func(qualified string) string {
		name := typeOfAPI.FindStringSubmatch(qualified)[1]
		if slices.Contains(lines, fmt.Sprintf("- %s: changed from %s to %s", name, name, qualified)) {
			return name
		}
		return qualified
	}
	for _, line := range lines {
		m := changedType.FindStringSubmatch(line)
		if line != "" && (m == nil || m[1] != typeOfAPI.ReplaceAllStringFunc(m[2], oldName)) {
			rest += line + "\n"
		}
	}
	return rest
}

func TestOnlyMovesAreExcepted(t *testing.T) {
	const moves = `- ID: changed from ID to raftbank/api.ID
- Transfer.ID: changed from ID to raftbank/api.ID
- HoldID: changed from func(string) (ID, error) to func(string) (ID, error)
`
	const breaks = `- Hold.ID: changed from ID to *raftbank/api.ID
- Hold.Note: changed from Note to raftbank/api.Note
- NewID: changed from func() ID to func() (ID, error)
- Transfer.Code: removed
`
	if got := withoutMoves(moves + breaks); got != breaks {
		t.Errorf("got\n%swant\n%s", got, breaks)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// TestGoProgram runs each release's program against new servers: compiled with this version of package
// client, and compiled with the release's own.
func TestGoProgram(t *testing.T) {
	for _, r := range releases(t) {
		if r == first {
			continue
		}
		want, err := os.ReadFile(r.file("program/output.txt"))
		must(t, err)
		check := func(t *testing.T, source string) {
			if got := r.runProgram(t, source, current); got != string(want) {
				t.Errorf("the program prints\n%s\nwant\n%s", got, want)
			}
		}
		t.Run(string(r)+"/new client", func(t *testing.T) { check(t, "../..") })
		t.Run(string(r)+"/old client", func(t *testing.T) { check(t, r.source(t)) })
	}
}

// buildProgram builds a program as a module of its own, with the client of a source tree.
func buildProgram(t *testing.T, program, source string) (binary string) {
	source, err := filepath.Abs(source)
	must(t, err)
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(program)))
	for _, name := range []string{"go.mod", "go.sum"} { // for the versions of the dependencies
		text, err := os.ReadFile(filepath.Join(source, name))
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	tool(t, dir, "go", "mod", "edit", "-module=example.com/shop", "-require=raftbank@v0.0.0", "-replace=raftbank="+source)
	tool(t, dir, "go", "build", "-buildvcs=false", "-o", "shop")
	return filepath.Join(dir, "shop")
}

// runProgram runs the release's program, with the client of a source tree, on a new bank.
func (r release) runProgram(t *testing.T, source string, servers programs) string {
	binary := buildProgram(t, r.file("program"), source)
	b := newBank(t, servers)
	b.do("start")
	out, err := exec.CommandContext(t.Context(), binary, strings.Join([]string{b.addr(1), b.addr(4)}, ","), t.TempDir()).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}
