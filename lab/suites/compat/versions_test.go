package compat

import (
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var releasePageName = regexp.MustCompile(`^(\d+\.\d+\.\d+)\.md$`)

// versionsSince returns the versions from first on that have one of the pages, oldest first.
func versionsSince(first string, pages []string) (versions []string) {
	for _, page := range pages {
		name := releasePageName.FindStringSubmatch(filepath.Base(page))
		if name != nil && compareVersions(name[1], first) >= 0 {
			versions = append(versions, name[1])
		}
	}
	slices.SortFunc(versions, compareVersions)
	return versions
}

// compareVersions compares versions of three numbers. As text, 0.10.0 would precede 0.9.0.
func compareVersions(a, b string) int {
	return slices.CompareFunc(strings.Split(a, "."), strings.Split(b, "."), func(a, b string) int {
		m, _ := strconv.Atoi(a) // the callers pass only digits
		n, _ := strconv.Atoi(b)
		return m - n
	})
}

func TestVersionsAreOrderedByNumber(t *testing.T) {
	pages := []string{"0.10.0.md", "0.2.0.md", "0.3.0.md", "0.9.0.md", "1.0.0.md", "migrate-from-0.1.0.md"}
	require.Equal(t, []string{"0.3.0", "0.9.0", "0.10.0", "1.0.0"}, versionsSince("0.3.0", pages))
}
