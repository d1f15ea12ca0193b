package buildinfo

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Between releases the manifests only have to agree, because packaging/release.sh then replaces
// their versions.
func TestSDKsAndChartHaveTheVersionOfTheRelease(t *testing.T) {
	want := base
	for i, manifest := range []struct{ path, pattern string }{
		{"sdk/python/pyproject.toml", `version = "(.*)"`},
		{"sdk/typescript/package.json", `  "version": "(.*)",`},
		{"packaging/helm/raftbank/Chart.yaml", `version: "?([^"\s]+)`},
		{"packaging/helm/raftbank/Chart.yaml", `appVersion: "?([^"\s]+)`},
	} {
		text, err := os.ReadFile("../../../" + manifest.path)
		require.NoError(t, err)
		found := regexp.MustCompile("(?m)^" + manifest.pattern).FindStringSubmatch(string(text))
		require.NotNil(t, found, "no line of %s matches %s", manifest.path, manifest.pattern)
		if i == 0 && strings.HasSuffix(base, "-dev") {
			want = found[1]
		}
		require.Equal(t, want, found[1], "%s", manifest.path)
	}
}
