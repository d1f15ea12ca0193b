//go:build install

package install

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

// url is the repository's address on the page.
const url = "https://git.example.com/raftbank.git"

// user is somebody outside the checkout, with a module cache and a GOBIN of their own.
type user struct {
	t   *testing.T
	env []string
}

// newOrigin publishes the working tree at url as two commits, and returns a user who can reach it.
// The versions that the commits must have are in the files "earlier" and "later" in $HOST.
func newOrigin(t *testing.T) user {
	t.Helper()
	host, cache := t.TempDir(), t.TempDir()
	u := user{t: t, env: process.CleanEnviron()}
	// Dependencies come from this machine's module cache if it has them. "direct" is left out, so
	// that only the private example host is ever fetched with git.
	proxy := "file://" + u.run("../../..", "go env GOMODCACHE") + "/cache/download," + strings.TrimSuffix(u.run("../../..", "go env GOPROXY"), ",direct")
	u.env = append(u.env, "HOST="+host, "GOMODCACHE="+cache, "GOPROXY="+proxy, "GOSUMDB=off", "GOWORK=off",
		// With these flags the build cache is shared with packaging/build.sh, whatever the directory.
		"CGO_ENABLED=0", "GOFLAGS=-trimpath -buildvcs=false -modcacherw",
		"GIT_CONFIG_NOSYSTEM=1", "GIT_CONFIG_GLOBAL="+filepath.Join(host, "gitconfig"))
	u.run("../../..", `
		git config --global url."file://$HOST/".insteadOf https://git.example.com/
		git config --global protocol.allow never
		git config --global protocol.file.allow always
		git config --global user.name 'raftbank maintainers'
		git config --global user.email maintainers@example.com
		git init -q -b main "$HOST/raftbank.git"
		git -c safe.directory="$PWD" ls-files -z --cached --others --exclude-standard |
			tar -c --null --ignore-failed-read -T - | tar -x -C "$HOST/raftbank.git"
		cd "$HOST/raftbank.git"
		sed -i 's/^const base = .*/const base = "0.2.1-dev"/' internal/support/buildinfo/version.go # also in a release
		git add -A
		GIT_COMMITTER_DATE=2026-01-04T09:30:00Z git commit -q -m earlier
		echo "0.2.1-dev.20260104093000.g$(git rev-parse HEAD | cut -c 1-7)" >../earlier
		GIT_COMMITTER_DATE=2026-01-04T10:30:01+01:00 git commit -q -m later --allow-empty
		echo "0.2.1-dev.20260104093001.g$(git rev-parse HEAD | cut -c 1-7)" >../later`)
	return u
}

// in returns the user for a subtest, with an empty GOBIN at the front of the PATH.
func (u user) in(t *testing.T) user {
	bin := t.TempDir()
	return user{t: t, env: slices.Concat(u.env, []string{"GOBIN=" + bin, "PATH=" + bin + ":" + os.Getenv("PATH")})}
}

// without returns a user whose PATH has all programs except the named ones.
func (u user) without(programs ...string) user {
	u.t.Helper()
	bin := u.t.TempDir()
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		entries, _ := os.ReadDir(dir) // a PATH may name directories that do not exist
		for _, entry := range entries {
			if slices.Contains(programs, entry.Name()) {
				continue
			}
			err := os.Symlink(filepath.Join(dir, entry.Name()), filepath.Join(bin, entry.Name()))
			if err != nil && !os.IsExist(err) {
				u.t.Fatal(err)
			}
		}
	}
	return u.with("PATH=" + bin)
}

// with returns a user who has further environment variables, each given as NAME=VALUE.
func (u user) with(variables ...string) user {
	return user{t: u.t, env: slices.Concat(u.env, variables)}
}

// parallel runs a parallel subtest as this user.
func (u user) parallel(name string, test func(user)) {
	u.t.Run(name, func(t *testing.T) {
		t.Parallel()
		test(user{t: t, env: u.env})
	})
}

// run runs shell commands in dir, fails the test if one fails, and returns their standard output.
func (u user) run(dir, commands string) string {
	u.t.Helper()
	cmd := exec.Command("sh", "-euc", commands)
	var stderr strings.Builder
	cmd.Dir, cmd.Env, cmd.Stderr = dir, append(slices.Clone(u.env), "TMPDIR="+u.t.TempDir()), &stderr
	began := time.Now()
	out, err := cmd.Output()
	if err != nil {
		u.t.Fatalf("%s\n%v\n%s%s", commands, err, out, &stderr)
	}
	u.t.Logf("%s\n%s--- %.1f s", commands, out, time.Since(began).Seconds())
	return strings.TrimSpace(string(out))
}

// want is run for commands whose output must contain the text.
func (u user) want(dir, commands, text string) {
	u.t.Helper()
	if out := u.run(dir, commands); !strings.Contains(out+"\n", text) {
		u.t.Errorf("%s\nprinted\n%s\nwant %q", commands, out, text)
	}
}

// blocks returns the code blocks under a heading of the page on the first payment, of which
// there must be count.
func blocks(t *testing.T, heading string, count int) []string {
	t.Helper()
	return blocksOf(t, "docs/guide/first-payment.md", heading, count)
}

// blocksOf is like blocks, for any page of the repository.
func blocksOf(t *testing.T, path, heading string, count int) []string {
	t.Helper()
	page, err := os.ReadFile("../../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var all []string
	for _, m := range regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(section, -1) {
		all = append(all, m[1])
	}
	if len(all) != count {
		t.Fatalf("%s has %d code blocks under %q, and the test expects %d", path, len(all), heading, count)
	}
	return all
}
