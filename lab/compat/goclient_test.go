//go:build compat

package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const apidiffVersion = "v0.0.0-20261211212107-2c960c75c82f"

// apidiff runs apidiff on package client of a source tree. -trimpath keeps local paths out of what it writes.
func apidiff(t *testing.T, source string, args ...string) string {
	t.Helper()
	binary := filepath.Join(scratch, "apidiff")
	if _, err := os.Stat(binary); err != nil {
		tool(t, scratch, "env", "GOBIN="+scratch, "go", "install", "golang.org/x/exp/cmd/apidiff@"+apidiffVersion)
	}
	args = append([]string{"GOFLAGS=-buildvcs=false -trimpath", binary}, args...)
	return tool(t, source, "env", append(args, "raftbank/client")...)
}

// TestGoAPI checks that package client has changed only in ways that keep programs compiling.
func TestGoAPI(t *testing.T) {
	for _, r := range releases(t) {
		if r == first {
			continue // 8c4924e changed client.Open
		}
		api, err := filepath.Abs(r.file("client.api"))
		must(t, err)
		if changes := apidiff(t, "../..", "-incompatible", api); changes != "" {
			t.Errorf("incompatible with %s:\n%s", r, changes)
		}
	}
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
