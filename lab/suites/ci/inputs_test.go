package ci

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSuiteRunsAgainOnlyIfItsInputsChange(t *testing.T) {
	if testing.Short() {
		t.Skip("starts the runner for each change")
	}
	// The stage good has the real row of the stage clients. The stage bad has none.
	inputs := "INPUTS=" + strings.Replace(readScript(t, "inputs"), "\nclients ", "\ngood ", 1)
	const plan = "run_stages good bad"
	r := newRepository(t)
	r.expect(plan, 0, "good bad", inputs, "FIXED=1")
	for _, c := range []struct{ name, file, ran string }{
		{"the product", "internal/bank/events.go", "good bad"},
		{"a shared fixture", "lab/fixtures/process/process.go", "good bad"},
		{"another suite's fixture", "lab/suites/compat/testdata/releases.txt", "good bad"},
		{"a test that is a fixture", "lab/suites/compat/testdata/program/shop_test.go", "good bad"},
		{"its own test", "lab/suites/clients/sdk_test.go", "good bad"},
		{"a page that it runs", "docs/guide/retries.md", "good bad"},
		{"a page outside docs", "sdk/python/README.md", "good bad"},
		{"a file in docs that is no page", "docs/openapi.json", "good bad"},
		{"a time limit", ".ci/sizes", "good bad"},
		{"another page", "docs/internals/benchmarks.md", "bad"},
		{"a suite whose name begins alike", "lab/suites/clients2/sdk_test.go", "bad"},
		{"the changelog", "CHANGELOG.md", "bad"},
		{"another package's test", "internal/bank/events_test.go", "bad"},
	} {
		t.Log("a change to", c.name)
		r.change("install -D /dev/null " + c.file + " && git add -A && git commit -q -m change")
		r.expect(plan, 0, c.ran, inputs, "FIXED=1")
	}
}

// pagePath matches a string in Go that names a page, or a folder of pages, from the repository's root.
var pagePath = regexp.MustCompile(`"(?:\.\./)*(docs/[\w/*-]*(?:\.md)?)"|"(?:\.\./){2,}(\w+\.md)"`)

// TestInputsListThePagesThatSuitesRead finds a page that a suite has begun to read, if its source
// spells the path out.
func TestInputsListThePagesThatSuitesRead(t *testing.T) {
	root := os.DirFS("../../..")
	pages := 0
	for line := range strings.Lines(readScript(t, "inputs")) {
		row := strings.Fields(line)
		if len(row) == 0 || row[0] == "#" {
			continue
		}
		stage, listed := row[0], row[1:]
		require.Regexp(t, `(?m)^`+stage+` +\w+ `, readScript(t, "run"), "no such stage")
		for _, folder := range listed {
			_, err := fs.Stat(root, folder)
			require.NoError(t, err, stage)
			for _, page := range pagesNamedIn(t, root, folder) {
				pages++
				covers := func(input string) bool { return strings.HasPrefix(page+"/", input+"/") }
				require.True(t, slices.ContainsFunc(listed, covers), "add %s to the row of %s in .ci/inputs", page, stage)
			}
		}
	}
	require.NotZero(t, pages)
}

func pagesNamedIn(t *testing.T, root fs.FS, folder string) (pages []string) {
	sources, err := fs.Glob(root, path.Join(folder, "*.go"))
	require.NoError(t, err)
	for _, source := range sources {
		text, err := fs.ReadFile(root, source)
		require.NoError(t, err)
		for _, match := range pagePath.FindAllStringSubmatch(string(text), -1) {
			pages = append(pages, match[1]+match[2])
		}
	}
	return pages
}
