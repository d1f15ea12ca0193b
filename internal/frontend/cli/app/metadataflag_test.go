package app_test

import (
	"strings"
	"testing"

	"raftbank/internal/frontend/cli"
)

func TestMetadataFlagRefusesWhatItWouldDrop(t *testing.T) {
	for _, text := range []string{"", "a", "a=x\ny,b=2", "a=1\nb=2", "a=x,y,b=2"} {
		var out strings.Builder
		code := cli.Main([]string{"transfer", "--metadata", text}, strings.NewReader(""), &out, &out)
		if code == 0 || !strings.Contains(out.String(), "as in CSV") {
			t.Errorf("%q: exit code %d; want a failure that explains CSV quoting: %s", text, code, &out)
		}
	}
}
