//go:build upgrade

package upgrade

import (
	"flag"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/lab/fixtures/process"
)

var oldProgram = flag.String("before", "", "upgrade from this raftbank program (default: build each release)")

// release is a version that people upgrade from.
type release struct {
	name    string
	program func() (string, error) // builds it once for all tests
}

// The last releases of format levels 3 to 6.
const (
	beforeLevel4 = "4514a13"
	beforeLevel5 = "27d0dd9"
	beforeLevel6 = "97e20a1"
	beforeLevel7 = "ffe1d50"
)

var (
	newProgram func() (string, error)
	releases   []release
	// acrossLevels is like releases, but has beforeLevel4 and beforeLevel5 even with -short. Each is
	// the last release that refuses the requests of that format level.
	acrossLevels []release
	// lastOfLevel4 is beforeLevel5, or else the program given with -before.
	lastOfLevel4 release
	// lastOfLevel5 and lastOfLevel6 are the same for beforeLevel6 and beforeLevel7.
	lastOfLevel5, lastOfLevel6 release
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
		releases = append(releases, release{commit[:7], sync.OnceValues(func() (string, error) { return process.BuildRelease(dir, commit) })})
	}
	acrossLevels = releases
	lastOfLevel4 = releaseNamed(beforeLevel5)
	lastOfLevel5 = releaseNamed(beforeLevel6)
	lastOfLevel6 = releaseNamed(beforeLevel7)
	if testing.Short() {
		acrossLevels = []release{releaseNamed(beforeLevel4), lastOfLevel4, releases[len(releases)-1]}
		releases = releases[len(releases)-1:]
		*pace /= 4
	}
	if *oldProgram != "" {
		releases = []release{{"given", func() (string, error) { return *oldProgram, nil }}}
		acrossLevels = releases
		lastOfLevel4 = releases[0]
		lastOfLevel5 = releases[0]
		lastOfLevel6 = releases[0]
	}
	m.Run()
}

// beforeLevel3 returns the last release that neither records the names of the company accounts nor
// packs its history, or else the program given with -before.
func beforeLevel3(t *testing.T) release {
	if *oldProgram != "" {
		return releases[0]
	}
	if testing.Short() {
		t.Skip("-short builds no release before format level 3")
	}
	return releaseNamed("718673a")
}

func releaseNamed(name string) release {
	return releases[slices.IndexFunc(releases, func(r release) bool { return r.name == name })]
}

// fromEachRelease runs a test once for each release, on a running bank of that release whose servers
// have these flags. It fails if a release cannot be built.
func fromEachRelease(t *testing.T, test func(*testing.T, *upgrade), flags ...string) {
	fromReleases(t, releases, test, flags...)
}

// fromReleases is fromEachRelease for a list of releases.
func fromReleases(t *testing.T, list []release, test func(*testing.T, *upgrade), flags ...string) {
	for _, r := range list {
		t.Run(r.name, func(t *testing.T) {
			u := &upgrade{t: t}
			var err error
			u.new, err = newProgram()
			u.must(err)
			u.old, err = r.program()
			u.must(err)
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
