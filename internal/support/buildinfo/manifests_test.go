package buildinfo

import (
	"os"
	"regexp"
	"strings"
	"testing"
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
		if err != nil {
			t.Fatal(err)
		}
		found := regexp.MustCompile("(?m)^" + manifest.pattern).FindStringSubmatch(string(text))
		if found == nil {
			t.Fatalf("no line of %s matches %s", manifest.path, manifest.pattern)
		}
		if i == 0 && strings.HasSuffix(base, "-dev") {
			want = found[1]
		}
		if found[1] != want {
			t.Errorf("%s has %s, want version %s", manifest.path, found[0], want)
		}
	}
}
