//go:build clients

package clients

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftbank/lab/suites/compat/breaks"
)

var record = flag.Bool("record", false, "record the public names of the last release's SDKs")

// lastRelease returns the commit of the last release in lab/suites/compat.
func lastRelease(t *testing.T) string {
	text, err := os.ReadFile("../compat/testdata/releases.txt")
	check(t, err)
	commits := strings.Fields(string(text))
	return commits[len(commits)-1][:7]
}

// releasedSDKs takes a release's SDKs from git. Like lab/suites/compat, it skips the test if a shallow
// clone cannot fetch them.
func releasedSDKs(t *testing.T, release string) sdks {
	repository := workspace{dir: "../../.."}
	const fetch = `git cat-file -e "$0^{commit}" || git fetch --quiet --unshallow`
	if _, err := repository.try(t.Context(), "sh", "-c", fetch, release); err != nil {
		t.Skipf("NOT TESTED: this clone lacks commit %s: %v", release, err)
	}
	source := t.TempDir()
	repository.run(t, "sh", "-c", `git archive "$0:sdk" | tar -xf - -C "$1"`, release, source)
	return newSDKs(release, source)
}

func TestSDKReleasePassesItsScenarios(t *testing.T) {
	t.Parallel()
	release := lastRelease(t)
	table := slices.DeleteFunc(scenarios(), func(s scenario) bool { return s.after == release })
	version := releasedSDKs(t, release)
	startSDKBank(t, version).runDrivers(t, version, table)
}

// publicNames returns, by language, one line for each name that a program can rely on.
func (s sdks) publicNames(t *testing.T) map[string]string {
	return map[string]string{
		"python":     workspace{env: s.python(t)}.run(t, "python", "testdata/sdk/names.py"),
		"typescript": s.typescript(t).run(t, "node", "driver/dist/names.mjs"),
	}
}

func namesFile(language string) string {
	return filepath.Join("../compat/testdata/last", language+".txt")
}

func TestSDKKeepsReleasedNames(t *testing.T) {
	t.Parallel()
	if *record {
		for language, names := range releasedSDKs(t, lastRelease(t)).publicNames(t) {
			check(t, os.WriteFile(namesFile(language), []byte(names), 0o644))
		}
	}
	var lost []string
	for language, names := range currentSDKs.publicNames(t) {
		released, err := os.ReadFile(namesFile(language))
		check(t, err)
		kept := strings.Split(names, "\n")
		for line := range strings.SplitSeq(string(released), "\n") {
			if !slices.Contains(kept, line) {
				lost = append(lost, language+" "+line)
			}
		}
	}
	breaks.Read(t, "sdk").Check(t, lost)
}
