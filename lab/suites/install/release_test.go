//go:build install

package install

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

var native = flag.Bool("native", true, "the release files are only those for this machine")

func TestReleaseFilesWorkWithoutGo(t *testing.T) {
	t.Parallel()
	files := releaseFiles(t)
	u := newOrigin(t).without("go", "raftbank")
	home := t.TempDir()
	u = u.with("RELEASE_DIR="+files, "no_proxy=127.0.0.1", "PATH="+home+"/.local/bin:"+u.run(".", `echo "$PATH"`))
	u.run(home, "! command -v go")

	install := strings.ReplaceAll(blocks(t, "Install", 1)[0], "amd64", runtime.GOARCH)
	u.with("HOME="+home).run(files, install)
	u = u.with("VERSION=" + strings.TrimPrefix(u.run(home, "raftbank --version"), "raftbank "))

	u.parallel("the wheel pays", fromWheel)
	u.parallel("the npm package pays", fromNpmPackage)
	u.parallel("the archive pays", firstPayment)
	u.parallel("each file is for its platform", checkPlatforms)
	u.parallel("the chart refers to the image", checkChartImage)
	u.parallel("every file has a checksum", func(u user) {
		u.run(files, `[ "$(cut -d ' ' -f 3 SHA256SUMS)" = "$(LC_ALL=C ls -A | grep -vx SHA256SUMS)" ]`)
	})
}

// releaseFiles returns a directory that packaging/release.sh has filled from the working tree.
func releaseFiles(t *testing.T) string {
	t.Helper()
	if dir := os.Getenv("RELEASE_DIR"); dir != "" {
		return dir
	}
	dir := t.TempDir()
	build := exec.Command("../../../packaging/release.sh", dir)
	if *native {
		build.Args = append(build.Args, "--native")
	}
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return dir
}

// fromWheel runs the Python programs of the page and the README, and then the page's program with
// the SDK from the git URL.
func fromWheel(u user) {
	const activate = ". venv/bin/activate; "
	t, dir := u.t, u.t.TempDir()
	u = u.with("PIP_COMPILE=false")
	u.run(dir, `ln -s "$RELEASE_DIR"/* .`)
	steps := blocks(t, "Python", 3)
	writeProgram(u, filepath.Join(dir, "pay.py"), steps[0])
	u.want(dir, steps[1], "\n1250\n")
	u.want(dir, "python3 -m zipfile --list *.whl", "raftbank/py.typed")
	u.want(dir, "python3 -m zipfile --list *.whl", "LICENSE")

	u.run(dir, activate+`pip install --quiet --constraint "$HOST/raftbank.git/lab/suites/clients/testdata/tools.txt" pytest`)
	write(t, filepath.Join(dir, "test_shop.py"), blocksOf(t, testingPage, "In Python", 1)[0])
	u.want(dir, activate+"pytest", "1 passed")

	t.Run("README", func(t *testing.T) {
		u := user{t: t, env: u.env}
		program := regexp.MustCompile("(?s)```python\n(.*?)```").FindStringSubmatch(u.run("../../..", "cat README.md"))
		if program == nil {
			t.Fatal("README.md has no Python program")
		}
		bank := writeProgram(u, filepath.Join(dir, "readme.py"), program[1])
		u.run(dir, activate+"python readme.py")
		u.want(dir, "curl -sS "+bank+"/v1/transfers", `"status":"committed"`)
	})

	u.run(dir, activate+"pip uninstall --yes raftbank; "+steps[2])
	u.want(dir, activate+"python pay.py", "1250\n")
}

// fromNpmPackage runs the page's program, and type-checks it against the installed package.
func fromNpmPackage(u user) {
	t, dir := u.t, u.t.TempDir()
	u = u.with("npm_config_audit=false", "npm_config_update_notifier=false", "npm_config_prefer_offline=true")
	u.run(dir, `cp "$RELEASE_DIR"/*.tgz .`)
	steps := blocks(t, "TypeScript", 2)
	writeProgram(u, filepath.Join(dir, "pay.mjs"), steps[0])
	u.want(dir, steps[1], "\n700n\n")
	u.want(dir, "node pay.mjs", "700n\n")
	u.run(dir, "test -s node_modules/raftbank/LICENSE")

	write(t, filepath.Join(dir, "typed.mts"), steps[0]+`
		export const balance: bigint | undefined = (await bank.getAccount("eva:eur")).balance;
		// @ts-expect-error A number is not an amount.
		await bank.transfer("a", { parts: [{ from: "@world", to: "eva:eur", amount: 7 }] });`)
	u.run(dir, `pinned() { node -p "'$1@' + require('./node_modules/raftbank/package.json').devDependencies['$1']"; }
		npm install --ignore-scripts "$(pinned typescript)" "$(pinned @types/node)"
		node_modules/.bin/tsc --strict --noEmit --module nodenext --target es2022 --lib es2022 --types node typed.mts`)
}

// writeProgram starts a temporary bank, and saves a program from the documentation with that bank's
// URL in place of the default one. It returns the URL.
func writeProgram(u user, file, program string) string {
	const defaultURL = "http://127.0.0.1:9000"
	t := u.t
	t.Helper()
	if !strings.Contains(program, defaultURL) {
		t.Fatalf("this program does not connect to %s:\n%s", defaultURL, program)
	}
	start := exec.Command("sh", "-c", "exec raftbank start --temporary >ready.json")
	start.Dir, start.Env = t.TempDir(), u.env
	bank, err := process.StartCommand(start, filepath.Join(start.Dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { bank.Stop(syscall.SIGTERM) })
	var ready struct{ URL string }
	if _, err := process.Await(time.Minute, "the bank starts", func() (bool, string) {
		line, err := os.ReadFile(filepath.Join(start.Dir, "ready.json"))
		return err == nil && json.Unmarshal(line, &ready) == nil, bank.Log()
	}); err != nil {
		t.Fatal(err)
	}
	write(t, file, strings.ReplaceAll(program, defaultURL, ready.URL))
	return ready.URL
}
