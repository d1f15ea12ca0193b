//go:build clients

package clients

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var record = flag.Bool("record", false, "record the public names of the released SDKs")

// firstSDKs is release 0.4.0.
const firstSDKs = "27d0dd9"

// lastWithoutAmountSearch is release 0.8.0.
const lastWithoutAmountSearch = "605af36"

// sdkReleases returns the releases of lab/suites/compat that have SDKs, oldest first.
func sdkReleases(t *testing.T) (all []string) {
	text, err := os.ReadFile("../compat/testdata/releases.txt")
	check(t, err)
	for commit := range strings.FieldsSeq(string(text)) {
		all = append(all, commit[:len(firstSDKs)])
	}
	return all[slices.Index(all, firstSDKs):]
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

func TestSDKReleasesPassTheirScenarios(t *testing.T) {
	t.Parallel()
	releases := sdkReleases(t)
	for i, release := range releases {
		oldestOrNewest := i == 0 || i == len(releases)-1
		if testing.Short() && !oldestOrNewest {
			continue
		}
		t.Run(release, func(t *testing.T) {
			table := slices.DeleteFunc(scenarios(), func(s scenario) bool { return slices.Contains(releases[i:], s.after) })
			startSDKBank(t).runDrivers(t, releasedSDKs(t, release), table)
		})
	}
}

// publicNames returns, by language, one line for each name that a program can rely on.
func (s sdks) publicNames(t *testing.T) map[string]string {
	return map[string]string{
		"python":     workspace{env: s.python(t)}.run(t, "python", "testdata/sdk/names.py"),
		"typescript": s.typescript(t).run(t, "node", "driver/dist/names.mjs"),
	}
}

func namesFile(release, language string) string {
	return filepath.Join("../compat/testdata", release, language+".txt")
}

// nowOptional rewrites the released lines of request fields that are no longer required.
var nowOptional = strings.NewReplacer(
	"change_company_account(self, name, type)", "change_company_account(self, name)",
	"changeCompanyAccount argument 1 has type\n", "changeCompanyAccount argument 1 has type?\n",
	"ChangeCompanyAccountParams.type\n", "ChangeCompanyAccountParams.type?\n",
	"ChangeCompanyAccountRequest.type\n", "ChangeCompanyAccountRequest.type?\n",
)

func TestSDKKeepsReleasedNames(t *testing.T) {
	t.Parallel()
	current := currentSDKs.publicNames(t)
	for _, release := range sdkReleases(t) {
		if *record {
			for language, names := range releasedSDKs(t, release).publicNames(t) {
				check(t, os.WriteFile(namesFile(release, language), []byte(names), 0o644))
			}
		}
		for language, names := range current {
			released, err := os.ReadFile(namesFile(release, language))
			check(t, err)
			kept := slices.Collect(strings.Lines(names))
			for line := range strings.Lines(string(released)) {
				if !slices.Contains(kept, nowOptional.Replace(line)) {
					t.Errorf("%s: no longer true: %s", namesFile(release, language), line)
				}
			}
		}
	}
}
