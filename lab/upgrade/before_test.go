//go:build upgrade

package upgrade

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/lab/process"
)

var oldProgram = flag.String("before", "", "upgrade from this raftbank program (default: build each release)")

// release is a version that people upgrade from.
type release struct {
	name    string
	program func() (string, error) // builds it once for all tests
}

var (
	newProgram func() (string, error)
	releases   []release
)

func TestMain(m *testing.M) {
	flag.Parse()
	commits, err := os.ReadFile("../compat/testdata/releases.txt")
	if err != nil {
		panic(err)
	}
	dir, err := os.MkdirTemp("", "raftbank-upgrade-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	newProgram = sync.OnceValues(func() (string, error) { return process.Build(dir, "raftbank") })
	for _, commit := range strings.Fields(string(commits))[1:] { // 0.1.0 has no rolling upgrade
		releases = append(releases, release{commit[:7], sync.OnceValues(func() (string, error) { return buildRelease(dir, commit) })})
	}
	if *oldProgram != "" {
		releases = []release{{"given", func() (string, error) { return *oldProgram, nil }}}
	}
	m.Run()
}

// fromEachRelease runs a test once for each release, on a running bank of that release whose servers
// have these flags. If a release cannot be built, this version stands in for it.
func fromEachRelease(t *testing.T, test func(*testing.T, *upgrade), flags ...string) {
	for _, r := range releases {
		t.Run(r.name, func(t *testing.T) {
			u := &upgrade{t: t}
			var err error
			u.new, err = newProgram()
			u.must(err)
			if u.old, u.unbuilt = r.program(); u.unbuilt != nil {
				t.Logf("NOT TESTED: the upgrade from %s, since its program is not here. This version is used instead.\n%v", r.name, u.unbuilt)
				u.old = u.new
			}
			u.Bank, err = process.NewBank(u.old, t.TempDir(), nil)
			u.must(err)
			defer func() { u.must(u.Close()) }()
			u.Flags = flags
			u.must(u.Start(u.All()...))
			u.serving(u.All()...)
			status, err := u.Client.Status(t.Context())
			u.must(err)
			if u.oldLevel = status.Cluster(1).Servers[0].MaxLevel; u.oldLevel == ledger.LevelFirst {
				t.Fatalf("server 1 reports no format level: %+v", status)
			}
			test(t, u)
		})
	}
}

// buildRelease builds the program of a release. A clone without its history fetches the commit.
func buildRelease(dir, commit string) (string, error) {
	git := func(args ...string) error {
		out, err := exec.Command("git", args...).CombinedOutput()
		if err != nil {
			return fmt.Errorf("git %v: %w: %s", args, err, out)
		}
		return nil
	}
	if git("cat-file", "-e", commit+"^{commit}") != nil {
		if err := git("fetch", "--quiet", "--depth", "1", "origin", commit); err != nil {
			return "", err
		}
	}
	source, packed := filepath.Join(dir, commit), filepath.Join(dir, commit+".tar")
	if err := os.Mkdir(source, 0o700); err != nil {
		return "", err
	}
	if err := git("-C", "../..", "archive", "--output", packed, commit); err != nil {
		return "", err
	}
	if out, err := exec.Command("tar", "-xf", packed, "-C", source).CombinedOutput(); err != nil {
		return "", fmt.Errorf("unpack %s: %w: %s", packed, err, out)
	}
	program := filepath.Join(dir, "raftbank-"+commit[:7])
	build := exec.Command("go", "build", "-buildvcs=false", "-o", program, "./cmd/raftbank")
	build.Dir = source
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w: %s", commit, err, out)
	}
	return program, nil
}
