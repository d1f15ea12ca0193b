package client

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// encodedByLibrary returns the bytes that every release has stored for a note.
func encodedByLibrary(n Note) string {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	must(0, e.Encode(n))
	return strings.TrimSpace(b.String())
}

func wantParsedAsByLibrary(t *testing.T, text string) {
	var want Note
	if json.Unmarshal([]byte(text), &want) != nil {
		want = Note{Reference: text}
	}
	require.Equal(t, want, ParseNote(text), "%q", text)
}

func FuzzNoteEncoding(f *testing.F) {
	for _, text := range []string{"", "a", "{", "<&>\x7f", "Grüße 😀", `"`, `\`, "\x00\b\f\n\x1f", "\u2028", "\u2029", "\ufffd", "\xff", "\xed\xa0\x80", "é\xc3"} {
		f.Add(text, "", "", "", "", int64(0))
		f.Add("", text, "", "b,a", text, int64(0))
		f.Add("order-1", "x", text, text+",z,"+text+"y", "v", int64(-60))
	}
	f.Fuzz(func(t *testing.T, id, reference, date, keys, value string, seconds int64) {
		n := Note{ID: id, Reference: reference, Date: date, Metadata: map[string]string{}, HoldSeconds: seconds}
		if keys != "" {
			for key := range strings.SplitSeq(keys, ",") {
				n.Metadata[key] = value + key
			}
		}
		got := string(appendNote(nil, &n))
		require.Equal(t, encodedByLibrary(n), got)
		wantParsedAsByLibrary(t, got)
	})
}

func FuzzParseNote(f *testing.F) {
	for _, text := range []string{
		``, `rent`, `null`, `{}`, `}`, `{"id":"a"`, `{"id":"a",}`, `{"id":"a"}}`, `{"id":"a"} `, `{"ID":"a"}`, `{"id":"a","id":""}`,
		`{"id":null}`, `{"id":"\u0041"}`, "{\"id\":\"\xff\"}", "{\"id\":\"\n\"}", `{"id":"a","other":1}`, `{"id":}`,
		`{"metadata":{}}`, `{"metadata":{"a":"1","a":"2"}}`, `{"metadata":{"a":"1"},"metadata":{"b":"2"}}`, `{"metadata":{"a":1}}`,
		`{"hold_seconds":01}`, `{"hold_seconds":+1}`, `{"hold_seconds":-0}`, `{"hold_seconds":1.0}`, `{"hold_seconds":0,"id":"a"}`,
		`{"hold_seconds":9223372036854775808}`, `{"hold_seconds":}`,
		`{"id":"a","reference":"é","date":"2026-12-31","metadata":{"a":"1","b":""},"hold_seconds":60}`,
	} {
		f.Add(text)
	}
	f.Fuzz(wantParsedAsByLibrary)
}

// This also fails for a new field of Note, until appendNote and scanNote know it.
func TestNoteWithEveryFieldNeedsNoReflection(t *testing.T) {
	n := Note{ID: "order-1", Reference: "Grüße", Date: "2026-12-31", Metadata: map[string]string{"b": "2", "a": "1"}, HoldSeconds: 60}
	for field, value := range reflect.ValueOf(n).Fields() {
		require.False(t, value.IsZero(), "the test does not set %s", field.Name)
	}
	const want = `{"id":"order-1","reference":"Grüße","date":"2026-12-31","metadata":{"a":"1","b":"2"},"hold_seconds":60}`
	require.Equal(t, want, must(n.text()))
	got, ok := scanNote(want)
	require.True(t, ok)
	require.Equal(t, n, got)
}

func BenchmarkNote(b *testing.B) {
	n := Note{ID: "order-7f3k2m9x-1234567", Reference: "Invoice 482913 bakemi tolu sa"}
	text := must(n.text())
	b.Run("encode", func(b *testing.B) {
		for b.Loop() {
			must(n.text())
		}
	})
	b.Run("parse", func(b *testing.B) {
		for b.Loop() {
			ParseNote(text)
		}
	})
}
