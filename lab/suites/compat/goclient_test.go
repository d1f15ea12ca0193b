//go:build compat

package compat

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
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
			binary := buildProgram(t, upgradedProgram(t, dir), "../../..")
			upgraded := upgradedOutput(dir, string(want))
			require.Equal(t, upgraded, runProgram(t, binary, current))
			if testing.Short() && filepath.Base(dir) != "payments" {
				return
			}
			if _, err := os.Stat(filepath.Join(dir, "main_test.go")); err == nil {
				tool(t, filepath.Dir(binary), "go", "test", "-vet=off", "-buildvcs=false")
			}
			require.Equal(t, upgraded, runProgram(t, binary, last.build(t)), "with old servers")
			require.Equal(t, string(want), runProgram(t, buildProgram(t, dir, last.source(t)), current), "with the old client")
		})
	}
}

// sourceEdits are the upgrade steps of the changelog for the programs that no longer compile.
var sourceEdits = []struct{ file, old, new string }{
	{"payments/main.go", "bank.NameOf(ctx, shop)", "must(bank.NameOf(ctx, shop))"},
	{"payments/reads.go", "CreditLine: client.Units(7)", "CreditLine: new(client.Units(7))"},
	{"payments/reads.go", `EraseText(ctx, must(client.TextID("transfer", "mia", "order-2"))))`,
		`Erase(ctx, client.Erasure{IDs: []client.ID{must(client.TextID("transfer", "mia", "order-2"))}})).Unknown`},
	{"books/main.go", `SetType(ctx, "@vat", client.Liability)`, `ChangeAccount(ctx, "@vat", client.CompanySettings{Type: client.Liability})`},
	{"cards/main.go", "storage := must(s.CheckStorage(ctx, func(client.StorageCheck) {}))", ""},
	{"cards/main.go", `fmt.Println("storage", storage.OK, len(storage.Servers), storage.Servers[0].Result)`, ""},
	{"books/main_test.go", "bank.Status(ctx)", "bank.Audit(ctx)"},
}

// replacedFiles has new versions of the files that mostly call methods which no longer exist.
const replacedFiles = "testdata/upgraded"

// unprinted has, by program, the beginnings of the recorded lines that it no longer prints.
var unprinted = map[string][]string{
	"cards": {"storage"},
	"payments": {
		"owns", "buyer sees", "seller sees", "hidden", "cancel", "retry", "missing", "used up", "others do not", "hold <nil>", "may",
		"status", "upgrade", "check", "closing", "in doubt", "rows", "backup", "capacity",
	},
}

// upgradedOutput returns a program's recorded output without its unprinted lines.
func upgradedOutput(program, recorded string) string {
	lines := slices.DeleteFunc(slices.Collect(strings.Lines(recorded)), func(line string) bool {
		return slices.ContainsFunc(unprinted[filepath.Base(program)], func(words string) bool { return strings.HasPrefix(line, words+" ") })
	})
	return strings.Join(lines, "")
}

// TestGoSourceEdits checks that the programs are edited only for listed breaks.
func TestGoSourceEdits(t *testing.T) {
	var edits []string
	for _, e := range sourceEdits {
		edits = append(edits, e.file+": "+e.old)
	}
	files, err := fs.Glob(os.DirFS(replacedFiles), "*/*")
	must(t, err)
	for _, file := range files {
		edits = append(edits, file+": replaced")
	}
	breaks.Read(t, "edit").Check(t, edits)
}

// upgradedProgram returns a copy of a program's directory with its sourceEdits and replacedFiles.
func upgradedProgram(t *testing.T, program string) string {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(program)))
	files, err := filepath.Glob(filepath.Join(replacedFiles, filepath.Base(program), "*"))
	must(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, filepath.Base(file)), text, 0o600))
	}
	for _, e := range sourceEdits {
		name, ok := strings.CutPrefix(e.file, filepath.Base(program)+"/")
		if !ok {
			continue
		}
		path := filepath.Join(dir, name)
		text, err := os.ReadFile(path)
		must(t, err)
		require.Contains(t, string(text), e.old, e.file)
		must(t, os.WriteFile(path, []byte(strings.ReplaceAll(string(text), e.old, e.new)), 0o600))
	}
	return dir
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
