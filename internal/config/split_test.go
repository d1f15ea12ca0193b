package config

import (
	"reflect"
	"strings"
	"testing"

	"raftbank/internal/core/shard"
)

func TestASplitIsAppendedToTheFile(t *testing.T) {
	founded := shard.DefaultTopology()
	split := founded.NextSplit(1, "d.example", "e.example", "f.example")
	want, err := founded.Grow(split)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{Format(want), Format(founded) + FormatSplit(split), FormatSplit(split)} {
		if got, _, err := Parse([]byte(text), "f"); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s\ngives %v, %v", text, got, err)
		}
	}
	for message, edit := range map[string]string{
		"remove the key accounts": "split_from = 1\naccounts = \"501-1000\"",
		"no such cluster":         "split_from = 7",
	} {
		text := strings.Replace(Format(want), "split_from = 1", edit, 1)
		if _, _, err := Parse([]byte(text), "f"); err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%s: error %v, want %q", edit, err, message)
		}
	}
}
