package tidy

import (
	"path"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	manualFolders = []string{"docs/guide", "docs/operate", "docs/reference"}

	// generatedPages are complete lists whose text comes from the code.
	generatedPages = []string{
		"docs/reference/commands.md",
		"docs/reference/json-fields.md",
		"docs/reference/metrics.md",
		"docs/reference/routes.md",
	}

	// pagesOnVersions may name releases.
	pagesOnVersions = []string{
		"docs/reference/builds.md",
		"docs/reference/formats.md",
	}

	codeOrLinkTarget = regexp.MustCompile("(?s)```.*?```|\\]\\([^)]*\\)")
	dottedNumber     = regexp.MustCompile(`\d+(\.\d+)+`)
	releaseNumber    = regexp.MustCompile(`^0\.\d+\.\d+$`)
)

// namedReleases returns the release numbers in the prose of a page.
func namedReleases(text string) (releases []string) {
	prose := codeOrLinkTarget.ReplaceAllString(text, " ")
	for _, number := range dottedNumber.FindAllString(prose, -1) {
		if releaseNumber.MatchString(number) {
			releases = append(releases, number)
		}
	}
	return releases
}

// TestManualIsCurrent checks a rule under "Writing" in CONTRIBUTING.md: the manual describes today's
// product, so its prose names no release.
func TestManualIsCurrent(t *testing.T) {
	var folders []string
	load(t, "../..", func(name, text string) {
		if !slices.Contains(manualFolders, path.Dir(name)) || slices.Contains(generatedPages, name) {
			return
		}
		folders = append(folders, path.Dir(name))
		if !slices.Contains(pagesOnVersions, name) {
			assert.Empty(t, namedReleases(text), "%s names a release: move that fact to CHANGELOG.md or docs/releases/README.md", name)
		}
	})

	// A renamed folder must not escape the rule.
	require.Subset(t, folders, manualFolders)
}

func TestNamedReleasesAreFound(t *testing.T) {
	for text, want := range map[string][]string{
		"Servers before 0.7.0 reject it, unlike v0.10.1.": {"0.7.0", "0.10.1"},
		"```\nraftbank 0.7.0\n```\n0.6.0\n```\n```":       {"0.6.0"},
		"See [this](../releases/migrate-from-0.1.0.md).":  nil,
		"It waits 0.3 s for 10.0.0.1 or 0.0.0.0.":         nil,
	} {
		require.Equal(t, want, namedReleases(text), text)
	}
}
