//go:build compat

package compat

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"raftbank/lab/fixtures/process"
)

var (
	scratch string   // for binaries and sources, until the tests end
	current programs // of this working tree

	building sync.Mutex // held while a release is extracted or built, which parallel tests ask for
)

func TestMain(m *testing.M) {
	var err error
	if scratch, err = os.MkdirTemp("", "compat"); err == nil {
		current.server, err = buildCurrent()
		current.client = current.server
	}
	code := 1
	if err == nil {
		code = m.Run()
	} else {
		fmt.Fprintln(os.Stderr, err)
	}
	_ = os.RemoveAll(scratch)
	os.Exit(code)
}

// buildCurrent builds this working tree as `make build` does. Like a release, the program then knows
// its commit and reports it in JSON fields, even where Go leaves it out, such as with -buildvcs=false.
func buildCurrent() (string, error) {
	commit, err := exec.Command("../../../packaging/commit.sh").Output()
	if err != nil {
		return "", fmt.Errorf("packaging/commit.sh: %w", err)
	}
	return process.Build(scratch, "raftbank", fmt.Sprintf("-ldflags=-w -X 'raftbank/internal/support/buildinfo.linked=%s'", bytes.TrimSpace(commit)))
}

// release is the abbreviated commit of a release.
type release string

// Releases that tests name.
const (
	first      release = "2b3a65b" // 0.1.0
	release02  release = "8c4924e"
	preview03  release = "718673a"
	release03  release = "4514a13"
	release05  release = "97e20a1"
	release07  release = "ffe1d50"
	release08  release = "605af36"
	release010 release = "97364a0"
)

// releases returns all releases, oldest first.
func releases(t *testing.T) (all []release) {
	text, err := os.ReadFile("testdata/releases.txt")
	must(t, err)
	for commit := range strings.FieldsSeq(string(text)) {
		all = append(all, release(commit[:7]))
	}
	return all
}

// lastRelease returns the only release whose programs the tests run.
func lastRelease(t *testing.T) release {
	all := releases(t)
	return all[len(all)-1]
}

// ofLast returns the path of a recording of the last release's programs.
func ofLast(name string) string { return filepath.Join("testdata", "last", name) }

// releasesSince returns the tested releases from one on.
func releasesSince(t *testing.T, oldest release) []release {
	return slices.DeleteFunc(testedReleases(t), func(r release) bool { return r.before(t, oldest) })
}

// testedReleases is like releases, but has only the oldest and the newest with -short, so that the
// default CI run does not grow with each release.
func testedReleases(t *testing.T) []release {
	all := releases(t)
	if testing.Short() {
		return []release{all[0], all[len(all)-1]}
	}
	return all
}

// before reports whether r is older than another release.
func (r release) before(t *testing.T, other release) bool {
	all := releases(t)
	return slices.Index(all, r) < slices.Index(all, other)
}

func (r release) file(name string) string { return filepath.Join("testdata", string(r), name) }

// scripts returns the names of the release's scripts, without the extension.
func (r release) scripts(t *testing.T) (names []string) {
	paths, err := filepath.Glob(r.file("*.script"))
	must(t, err)
	if len(paths) == 0 {
		t.Fatalf("release %s has no scripts", r)
	}
	for _, path := range paths {
		names = append(names, strings.TrimSuffix(filepath.Base(path), ".script"))
	}
	return names
}

// tool runs a program in a directory, and returns its standard output.
func tool(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	var errs bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Stderr = dir, &errs
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s%s", program, strings.Join(args, " "), err, out, &errs)
	}
	return string(out)
}

// source returns a directory with the release's source. A shallow clone fetches the source, and skips
// the test if that fails.
func (r release) source(t *testing.T) string {
	if *record == "" && r != lastRelease(t) {
		t.Fatalf("only the last release may be built: record what the test needs of %s", r)
	}
	building.Lock()
	defer building.Unlock()
	dir := filepath.Join(scratch, string(r))
	if _, err := os.Stat(dir); err == nil {
		return dir
	}
	if exec.Command("git", "cat-file", "-e", string(r)+"^{commit}").Run() != nil {
		if out, err := exec.Command("git", "fetch", "--quiet", "--unshallow").CombinedOutput(); err != nil {
			t.Skipf("NOT TESTED: this clone lacks commit %s: %v: %s", r, err, out)
		}
	}
	extract(t, strings.NewReader(tool(t, "../../..", "git", "archive", string(r))), dir)
	return dir
}

// build returns the release's own raftbank. It skips the test if source does.
// The build inherits CGO_ENABLED and GOFLAGS, so with -trimpath it shares the build cache, although
// its directory is new.
func (r release) build(t *testing.T) programs {
	dir := r.source(t)
	building.Lock()
	defer building.Unlock()
	binary := filepath.Join(dir, "bin", "raftbank")
	if _, err := os.Stat(binary); err != nil {
		tool(t, dir, "go", "build", "-buildvcs=false", process.NoDebugInfo, "-o", filepath.Dir(binary)+"/", "./cmd/raftbank")
	}
	return programs{binary, binary}
}
