//go:build install

package install

import (
	"path/filepath"
	"strings"
	"testing"
)

// newRelease returns a user, and a repository whose last commit is the release 0.2.2.
func newRelease(t *testing.T) (u user, dir string) {
	t.Helper()
	u = newOrigin(t)
	u = u.with("GOMODCACHE=" + u.run("../../..", "unset GOMODCACHE; go env GOMODCACHE"))
	dir = u.run(".", `echo "$HOST/raftbank.git"`)
	u.run(dir, `sed -i 's/^const base = .*/const base = "0.2.2"/' internal/support/buildinfo/version.go
		sed -i -E '/^(version|appVersion|  "version")/s/[0-9][0-9.]+/0.2.2/' \
			sdk/python/pyproject.toml sdk/typescript/package.json packaging/helm/raftbank/Chart.yaml
		git commit -q -a -m release`)
	return u, dir
}

func TestReleaseScriptFailsWithoutLeavingFiles(t *testing.T) {
	t.Parallel()
	origin, dir := newRelease(t)
	const chart = "packaging/helm/raftbank/Chart.yaml"
	change := func(line, file string) string {
		return "sed -i '/^" + line + "/s/0.2.2/0.2.4/' " + file + "; git commit -q -a -m other"
	}
	replaceDeb := func(script string) string {
		return "echo '" + script + "' >packaging/deb.sh; git commit -q -a --amend --no-edit"
	}
	release := origin.run(dir, "git rev-parse HEAD")
	for _, c := range []struct {
		name, before, arguments, want, left string
		without                             []string
	}{
		{name: "no directory", arguments: "chart", want: "DIR is missing"},
		{name: "unknown part", arguments: "dist chart rpm", want: `unknown part "rpm"`},
		{name: "unknown option", arguments: "--all dist", want: "unknown option --all"},
		{name: "missing tools", without: []string{"buildah", "helm"}, arguments: "dist", want: "missing tools: buildah helm;"},
		{name: "earlier result", before: "mkdir dist; touch dist/old", arguments: "dist chart", want: "not an empty directory", left: "dist/old"},
		{name: "directory that git sees", arguments: "out chart", want: "would make the work tree dirty"},
		{name: "Python version", before: change("version", "sdk/python/pyproject.toml"), arguments: "dist chart", want: `pyproject.toml is "0.2.4", but the release is 0.2.2`},
		{name: "npm version", before: change(`  "version"`, "sdk/typescript/package.json"), arguments: "dist chart", want: `package.json is "0.2.4"`},
		{name: "chart version", before: change("version", chart), arguments: "dist chart", want: " version in " + chart},
		{name: "chart appVersion", before: change("appVersion", chart), arguments: "dist chart", want: "appVersion in " + chart},
		{name: "commit after the release", before: "git commit -q --allow-empty -m other", arguments: "dist chart", want: "commits after the release 0.2.2"},
		{name: "later part fails", before: replaceDeb("exit 1"), arguments: "dist chart deb", want: "building deb"},
		{name: "tree changes", before: replaceDeb("echo >>LICENSE"), arguments: "dist chart deb", want: "changed during the build"},
	} {
		t.Run(c.name, func(t *testing.T) {
			u := origin.in(t)
			if c.without != nil {
				u = u.without(c.without...)
			}
			u.run(dir, "git reset -q --hard "+release+"; git clean -qfdx; "+c.before)
			u.want(dir, "! packaging/release.sh "+c.arguments+" 2>&1", c.want)
			if left := u.run(dir, "git ls-files --others"); left != c.left {
				t.Errorf("the script left %q, want %q", left, c.left)
			}
		})
	}
}

func TestReleaseVersionIsOnlyForACleanRelease(t *testing.T) {
	t.Parallel()
	u, dir := newRelease(t)
	for _, c := range []struct{ before, semver, tag, wheel string }{
		{"", "0.2.2", "0.2.2", "0.2.2"},
		{"touch new", "0.2.2-dirty.2*", "0.2.2_dirty.2*", "0.2.2.dev0+dirty.2*"},
		{"git checkout -q HEAD~", "0.2.1-dev.20260104093001.g*", "0.2.1-dev.20260104093001.g*", "0.2.1.dev20260104093001+g*"},
	} {
		u.run(dir, "git clean -qfdx; "+c.before)
		u.run(dir, "packaging/release.sh dist chart; ls dist/raftbank-chart-"+c.semver+".tgz")
		u.want(dir, "helm show chart dist/*.tgz", "\nversion: "+strings.TrimSuffix(c.semver, "*"))
		u.want(dir, "helm show chart dist/*.tgz", "\nappVersion: "+strings.TrimSuffix(c.tag, "*"))
		if !testing.Short() {
			u.run(dir, "packaging/release.sh dist/sdk wheel npm")
			u.run(filepath.Join(dir, "dist/sdk"), "ls raftbank-"+c.semver+".tgz raftbank-"+c.wheel+"-py3-none-any.whl")
		}
	}
}

func TestReleaseIsReproducibleAndKeepsTheTreeClean(t *testing.T) {
	if testing.Short() {
		t.Skip("builds every part twice")
	}
	t.Parallel()
	u, dir := newRelease(t)
	u.run(dir, `packaging/release.sh --native ../first
		[ -z "$(git status --porcelain --ignored)" ]
		umask 077
		git clone -q . '../another clone'
		TZ=Asia/Tokyo '../another clone/packaging/release.sh' --native '../second build'
		diff ../first/SHA256SUMS '../second build/SHA256SUMS'`)
}
