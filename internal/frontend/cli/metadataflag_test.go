package cli

import (
	"maps"
	"strings"
	"testing"
)

func TestMetadataFlagKeepsAllText(t *testing.T) {
	for text, want := range map[string]metadataValue{
		`a=1,b=2`:        {"a": "1", "b": "2"},
		`a=x,y`:          {"a": "x,y"},
		`a=x=y`:          {"a": "x=y"},
		`a=`:             {"a": ""},
		`a=say "hi"`:     {"a": `say "hi"`},
		`"a=say "hi""`:   {"a": `say "hi"`},
		`"a=say ""hi"""`: {"a": `say "hi"`},
		`"a=x,y",b=2`:    {"a": "x,y", "b": "2"},
		"a=x\ny":         {"a": "x\ny"},
		"\"a=x\ny\",b=2": {"a": "x\ny", "b": "2"},
	} {
		got := metadataValue{"earlier": "flag"}
		want["earlier"] = "flag"
		if err := got.Set(text); err != nil || !maps.Equal(got, want) {
			t.Errorf("%q is read as %q (%v), want %q", text, got, err, want)
		}
	}
}

func TestMetadataFlagRefusesWhatItWouldDrop(t *testing.T) {
	for _, text := range []string{"", "a", "a=x\ny,b=2", "a=1\nb=2", "a=x,y,b=2"} {
		var out strings.Builder
		code := Main([]string{"transfer", "--metadata", text}, strings.NewReader(""), &out, &out)
		if code == 0 || !strings.Contains(out.String(), "as in CSV") {
			t.Errorf("%q: exit code %d; want a failure that explains CSV quoting: %s", text, code, &out)
		}
	}
}
