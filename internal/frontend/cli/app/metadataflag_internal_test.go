package app

import (
	"maps"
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
