//go:build upgrade

package upgrade

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/process"
)

var givenProgram = flag.String("before", "", "upgrade from this raftbank program (default: build the last release)")

// These build this version and the last release, once for all tests.
var newProgram, oldProgram func() (string, error)

func TestMain(m *testing.M) {
	flag.Parse()
	text, err := os.ReadFile("../compat/testdata/releases.txt")
	if err != nil {
		panic(err)
	}
	commits := strings.Fields(string(text))
	dir, err := os.MkdirTemp("", "raftbank-upgrade-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	newProgram = sync.OnceValues(func() (string, error) { return process.Build(dir, "raftbank") })
	oldProgram = sync.OnceValues(func() (string, error) {
		if *givenProgram != "" {
			return *givenProgram, nil
		}
		return process.BuildRelease(dir, commits[len(commits)-1])
	})
	if testing.Short() {
		*pace /= 4
	}
	m.Run()
}

// newUpgrade returns a stopped bank of this version in dir. A nil topology means the nine servers.
func newUpgrade(t *testing.T, dir string, topology *shard.Topology) *upgrade {
	u := &upgrade{t: t}
	var err error
	u.new, err = newProgram()
	u.must(err)
	u.Bank, err = process.NewBank(u.new, dir, topology)
	u.must(err)
	t.Cleanup(func() { u.must(u.Close()) })
	return u
}

// lastRelease starts a new bank of the last release, whose servers have these flags.
func lastRelease(t *testing.T, topology *shard.Topology, flags ...string) *upgrade {
	u := newUpgrade(t, t.TempDir(), topology)
	var err error
	u.old, err = oldProgram()
	u.must(err)
	u.Program = u.old
	u.Flags = flags
	u.startAll()
	return u
}

// unpackLevel returns a directory with a bank of testdata/levels, whose README.md lists them.
func unpackLevel(t *testing.T, name string) string {
	dir := unpack(t, "testdata/levels/"+name+".tar.gz")

	// A server ignores these files after a reboot. Without them, no test depends on whether there was one.
	clocks, err := filepath.Glob(filepath.Join(dir, "*", "clock"))
	must(t, err)
	for _, clock := range clocks {
		must(t, os.Remove(clock))
	}
	return dir
}

// storedBank starts this version on the nine servers of a bank of testdata/levels.
func storedBank(t *testing.T, name string) *upgrade {
	u := newUpgrade(t, unpackLevel(t, name), nil)
	u.startAll()
	return u
}
