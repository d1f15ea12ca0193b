package client

import (
	"encoding/json"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestNoteIsWrittenAsEarlierReleasesWroteIt(t *testing.T) {
	check := func(t rapid.TB, n Note) {
		var want strings.Builder
		e := json.NewEncoder(&want)
		e.SetEscapeHTML(false)
		if err := e.Encode(n); err != nil {
			t.Fatal(err)
		}
		if got := string(n.appendJSON(nil)) + "\n"; got != want.String() {
			t.Fatalf("got %q, want %q", got, want.String())
		}
	}
	for r := range rune(0x3000) {
		check(t, Note{ID: string(r), Reference: string([]byte{byte(r)})})
	}
	// Make fills every field, so this fails if appendJSON lacks a new one.
	rapid.Check(t, func(t *rapid.T) { check(t, rapid.Make[Note]().Draw(t, "note")) })
}
