package breaks

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Paths from the directory of a suite.
const (
	Changelog = "../../../CHANGELOG.md"
	list      = "../compat/testdata/breaks.txt"
)

// Patterns match the differences from a recording that are intended.
type Patterns []*regexp.Regexp

// Read returns the patterns of one kind. It fails the test if the changelog lacks a listed break.
func Read(t *testing.T, kind string) (patterns Patterns) {
	t.Helper()
	text, err := os.ReadFile(list)
	require.NoError(t, err)
	changelog, err := os.ReadFile(Changelog)
	require.NoError(t, err)
	for line := range strings.SplitSeq(string(text), "\n") {
		if pattern, ok := strings.CutPrefix(line, "\t"+kind+" "); ok {
			patterns = append(patterns, regexp.MustCompile("^(?:"+pattern+")$"))
		} else if line != "" && line[0] != '#' && line[0] != '\t' && !strings.Contains(string(changelog), line) {
			t.Errorf("%s has the break %q, but the changelog does not", list, line)
		}
	}
	return patterns
}

// Cover reports whether a difference is intended.
func (p Patterns) Cover(difference string) bool {
	return slices.ContainsFunc(p, func(pattern *regexp.Regexp) bool { return pattern.MatchString(difference) })
}

// Check fails the test for each difference that is not intended, and for each unused pattern.
func (p Patterns) Check(t *testing.T, differences []string) {
	t.Helper()
	for _, d := range differences {
		if !p.Cover(d) {
			t.Errorf("breaks programs of the last release: %s", d)
		}
	}
	for _, pattern := range p {
		if !slices.ContainsFunc(differences, pattern.MatchString) {
			t.Errorf("%s: unused pattern: %s", list, pattern)
		}
	}
}
