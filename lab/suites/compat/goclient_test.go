//go:build compat

package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/suites/compat/breaks"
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

// publicPackages are the packages that other modules import. apidiff does not look into the types of
// another package, so each is compared by itself.
var publicPackages = []string{"client", "api", "raftbanktest"}

// apiFile returns the absolute path of a package's recorded API.
func apiFile(t *testing.T, pkg string) string {
	path, err := filepath.Abs(ofLast(pkg + ".api"))
	must(t, err)
	return path
}

// TestGoAPI checks that the public packages have changed only in ways that keep programs compiling.
func TestGoAPI(t *testing.T) {
	t.Parallel()
	var changes []string
	for _, pkg := range publicPackages {
		for line := range strings.Lines(apidiff(t, "../../..", pkg, "-incompatible", apiFile(t, pkg))) {
			changes = append(changes, pkg+" "+strings.Trim(line, "- \n"))
		}
	}
	breaks.Read(t, "go").Check(t, changes)
}

// goPrograms returns the directories of the recorded Go programs.
func goPrograms(t *testing.T) []string {
	dirs, err := filepath.Glob(ofLast("programs/*"))
	must(t, err)
	require.NotEmpty(t, dirs)
	return dirs
}

// TestGoProgram runs programs of the last release against new servers: compiled with this version of
// package client, and compiled with the release's own. The former also run against the release's
// servers. With -short, only the first combination runs for all programs.
func TestGoProgram(t *testing.T) {
	last := lastRelease(t)
	for _, dir := range goPrograms(t) {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			want, err := os.ReadFile(filepath.Join(dir, "output.txt"))
			must(t, err)
			binary := buildProgram(t, dir, "../../..")
			require.Equal(t, string(want), runProgram(t, binary, current))
			if testing.Short() && filepath.Base(dir) != "payments" {
				return
			}
			if _, err := os.Stat(filepath.Join(dir, "main_test.go")); err == nil {
				tool(t, filepath.Dir(binary), "go", "test", "-vet=off", "-buildvcs=false")
			}
			require.Equal(t, string(want), runProgram(t, binary, last.build(t)), "with old servers")
			require.Equal(t, string(want), runProgram(t, buildProgram(t, dir, last.source(t)), current), "with the old client")
		})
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
	out, err := exec.CommandContext(t.Context(), binary, strings.Join([]string{b.addr(1), b.addr(4)}, ",")).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}
