package buildinfo

import (
	"cmp"
	"os"
	"os/exec"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	hash  = "1a2b3c4d5e6f708192a3b4c5d6e7f8091a2b3c4d"
	stamp = hash + " 1799055000" // 2027-01-04 09:30:00 UTC
	other = "ffffffffffffffffffffffffffffffffffffffff 1700000000"
)

func TestVersionOfEveryKindOfBuild(t *testing.T) {
	vcs := func(modified string) *debug.BuildInfo {
		return &debug.BuildInfo{Main: debug.Module{Version: "v9.0.0"}, Settings: []debug.BuildSetting{
			{Key: "vcs.revision", Value: hash}, {Key: "vcs.time", Value: "2027-01-04T10:30:00+01:00"}, {Key: "vcs.modified", Value: modified}}}
	}
	module := func(version string, replace *debug.Module) *debug.BuildInfo {
		return &debug.BuildInfo{Main: debug.Module{Version: version, Replace: replace}}
	}
	const (
		dev         = "0.2.1-dev"
		commit      = "0.2.1-dev.20270104093000.g1a2b3c4"
		pseudo      = "v0.0.0-20270104093000-1a2b3c4d5e6f"
		placeholder = "v0.0.0-00010101000000-000000000000"
	)
	for _, c := range []struct {
		name, base, linked, archived string
		info                         *debug.BuildInfo
		want                         string
	}{
		{"go build in a clone", dev, "", "", vcs("false"), commit},
		{"go build in a dirty tree", dev, "", "", vcs("true"), commit + ".dirty"},
		{"package", dev, stamp, other, vcs("true"), commit},
		{"package of a dirty tree", dev, stamp + " 1799055061", "", nil, commit + ".dirty.20270104093101"},
		{"source archive", dev, "", stamp, module("(devel)", nil), commit},
		{"repository made from an archive", dev, "", other, vcs("false"), commit},
		{"module", dev, "", "", module(pseudo, nil), commit},
		{"module after a tag", dev, "", "", module("v0.2.1-0.20270104093000-1a2b3c4d5e6f", nil), commit},
		{"module replaced by a URL", dev, "", "", module("v0.0.0-20200101000000-ffffffffffff", &debug.Module{Version: pseudo}), commit},
		{"module replaced by a directory", dev, "", "", module(pseudo, &debug.Module{Version: "(devel)"}), dev},
		{"placeholder of a module", dev, "", "", module(placeholder, nil), dev},
		{"go run, or -buildvcs=false", dev, "", "$Format:%H %ct$", module("(devel)", nil), dev},
		{"malformed stamp", dev, hash + " yesterday", "", nil, dev},
		{"release", "0.3.0", "", "", vcs("false"), "0.3.0"},
		{"release without its commit", "0.3.0", "", "", nil, "0.3.0"},
		{"release with changes", "0.3.0", "", "", vcs("true"), "0.3.0+dirty"},
	} {
		require.Equal(t, c.want, format(c.base, findSource(c.linked, c.archived, c.info)), c.name)
	}
}

func TestVersionsSort(t *testing.T) {
	ascending := []string{
		"0.2.0",
		format("0.2.1-dev", source{}),
		format("0.2.1-dev", fromStamp("fffffff 1799055000")),
		format("0.2.1-dev", fromStamp("fffffff 1799055000 1799055002")),
		format("0.2.1-dev", fromStamp("fffffff 1799055000 1799055003")),
		format("0.2.1-dev", fromStamp("0123456 1799055001")),
		format("0.2.1-dev", fromStamp("aaaaaaa 1899055000")),
		format("0.3.0", fromStamp("0000001 1899055001")),
		format("0.3.1-dev", fromStamp("0000002 1899055001")),
		"0.9.0",
		format("0.9.1-dev", fromStamp("0000003 1899055002")),
		format("0.10.0", fromStamp("0000004 1899055003")),
		format("0.10.1-dev", fromStamp("0000005 1899055004")),
	}
	_, noDpkg := exec.LookPath("dpkg")
	for i, newer := range ascending {
		for _, older := range ascending[:i] {
			require.Negative(t, compareSemver(t, older, newer), "semantic versioning does not sort %s below %s", older, newer)
			if noDpkg != nil {
				continue
			}
			out, err := exec.Command("dpkg", "--compare-versions", older, "lt", newer).CombinedOutput()
			require.NoError(t, err, "dpkg does not sort %s below %s", older, newer)
			require.Empty(t, out, "dpkg does not sort %s below %s", older, newer)
		}
	}
}

// compareSemver compares by the precedence rules of Semantic Versioning 2.0.0.
func compareSemver(t *testing.T, a, b string) int {
	t.Helper()
	const number, identifier = `(?:0|[1-9]\d*)`, `(?:0|[1-9]\d*|\d*[a-z-][0-9a-z-]*)`
	valid := regexp.MustCompile(`^(` + number + `(?:\.` + number + `){2})(?:-(` + identifier + `(?:\.` + identifier + `)*))?$`)
	x, y := valid.FindStringSubmatch(a), valid.FindStringSubmatch(b)
	require.NotNil(t, x, "%s is not a semantic version", a)
	require.NotNil(t, y, "%s is not a semantic version", b)
	fields := func(a, b string) int {
		return slices.CompareFunc(strings.Split(a, "."), strings.Split(b, "."), func(a, b string) int {
			m, errA := strconv.ParseUint(a, 10, 64)
			n, errB := strconv.ParseUint(b, 10, 64)
			if errA == nil && errB == nil {
				return cmp.Compare(m, n)
			}
			return strings.Compare(a, b)
		})
	}
	if x[2] == "" || y[2] == "" { // a release is above its pre-releases
		return cmp.Or(fields(x[1], y[1]), cmp.Compare(len(y[2]), len(x[2])))
	}
	return cmp.Or(fields(x[1], y[1]), fields(x[2], y[2]))
}

// TestBaseFollowsChangelog catches a version that would sort below an earlier one. A commit on top of
// a release may still have the release's base; packaging/release.sh refuses to build that.
func TestBaseFollowsChangelog(t *testing.T) {
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	require.NoError(t, err)
	last := regexp.MustCompile(`(?m)^## (\d+\.\d+\.)(\d+)`).FindStringSubmatch(string(changelog))
	require.NotNil(t, last, "CHANGELOG.md has no release")
	patch, _ := strconv.Atoi(last[2])
	release, next := last[1]+last[2], last[1]+strconv.Itoa(patch+1)+"-dev"
	require.Zero(t, patch%2, "dpkg sorts the release %s below the builds %[1]s-dev that came before it: skip that number", release)
	require.Contains(t, []string{release, next}, base, "base must follow the last release in CHANGELOG.md")
}
