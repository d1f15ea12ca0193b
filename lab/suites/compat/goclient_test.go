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

// apiFile returns the absolute path of a package's recorded API.
func (r release) apiFile(t *testing.T, pkg string) string {
	path, err := filepath.Abs(r.file(pkg + ".api"))
	must(t, err)
	return path
}

// TestGoAPI checks that the public packages have changed only in ways that keep programs compiling.
func TestGoAPI(t *testing.T) {
	t.Parallel()
	for _, r := range testedReleases(t) {
		if r == first {
			continue // 8c4924e changed client.Open
		}
		// apidiff does not look into the types of another package, so each is compared by itself.
		var changes string
		for _, pkg := range publicPackages {
			if r.has(pkg + ".api") {
				changes += withoutMoves(apidiff(t, "../../..", pkg, "-incompatible", r.apiFile(t, pkg)))
			}
		}
		if !r.has("api.api") { // the release declared these types in client, beside names that are still there
			changes += removedName.ReplaceAllString(apidiff(t, "../../..", "api", "-incompatible", r.apiFile(t, "client")), "")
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
// client, and compiled with the release's own. The former also runs against the release's servers.
func TestGoProgram(t *testing.T) {
	for _, r := range testedReleases(t) {
		if r == first {
			continue
		}
		want, err := os.ReadFile(r.file("program/output.txt"))
		must(t, err)
		check := func(t *testing.T, binary string, servers programs) {
			if got := runProgram(t, binary, servers); got != string(want) {
				t.Errorf("the program prints\n%s\nwant\n%s", got, want)
			}
		}
		t.Run(string(r)+"/new client", func(t *testing.T) {
			binary := buildProgram(t, r.file("program"), "../../..")
			check(t, binary, current)
			t.Run("old servers", func(t *testing.T) { check(t, binary, r.build(t)) })
			if r.has("program/main_test.go") {
				tool(t, filepath.Dir(binary), "go", "test", "-vet=off", "-buildvcs=false")
			}
		})
		t.Run(string(r)+"/old client", func(t *testing.T) { check(t, buildProgram(t, r.file("program"), r.source(t)), current) })
	}
}

// buildProgram builds a program as a module of its own, with the client of a source tree. The binary
// is in the module's directory. Unlike a replace directive, a workspace reuses the packages that
// were compiled for the tree itself.
func buildProgram(t *testing.T, program, source string) (binary string) {
	source, err := filepath.Abs(source)
	must(t, err)
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(program)))
	tool(t, dir, "go", "mod", "init", "example.com/shop")
	tool(t, dir, "go", "work", "init", ".", source)
	tool(t, dir, "go", "build", "-buildvcs=false", "-ldflags=-w", "-o", "shop")
	return filepath.Join(dir, "shop")
}

// runProgram runs a release's program on a new bank, and returns its output.
func runProgram(t *testing.T, binary string, servers programs) string {
	b := newBank(t, servers)
	b.do("start")
	out, err := exec.CommandContext(t.Context(), binary, strings.Join([]string{b.addr(1), b.addr(4)}, ","), t.TempDir()).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}
