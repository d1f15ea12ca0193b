package tidy

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A package that depends on internals of the runtime refuses later versions of Go with a build
// constraint such as !go1.28. It then loses a file, and gets no other in its place.
func TestNoDependencyRefusesALaterGo(t *testing.T) {
	var tags []string
	for minor := 27; minor < 50; minor++ {
		tags = append(tags, fmt.Sprintf("go1.%d", minor))
	}
	today := countSourceFiles(t, tags[:1])
	later := countSourceFiles(t, tags)

	require.Contains(t, today, "github.com/cockroachdb/swiss")
	for name, files := range later {
		require.GreaterOrEqual(t, files, today[name], "source files of %s", name)
	}
}

// countSourceFiles counts the files of each package in the program, apart from the standard library.
func countSourceFiles(t *testing.T, tags []string) map[string]int {
	const format = "{{if not .Standard}}{{.ImportPath}} {{len .GoFiles}}{{end}}"
	list := exec.CommandContext(t.Context(), "go", "list", "-e", "-deps", "-f", format, "-tags", strings.Join(tags, ","), "raftbank/cmd/raftbank")
	out, err := list.Output()
	require.NoError(t, err)
	counts := map[string]int{}
	for line := range strings.Lines(string(out)) {
		var name string
		var files int
		_, err := fmt.Sscan(line, &name, &files)
		require.NoError(t, err)
		counts[name] = files
	}
	return counts
}
