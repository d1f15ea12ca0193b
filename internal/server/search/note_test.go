package search

import (
	"encoding/json/jsontext"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// decodeNote is the reference for noteReader.read, written with only the JSON library's decoder.
// The two must agree, because existing indexes on disk depend on how notes are decoded.
func decodeNote(text string) (n note) {
	d := jsontext.NewDecoder(strings.NewReader(text), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	ok := true
	expect := func(kind jsontext.Kind) []byte {
		token, err := d.ReadToken()
		ok = ok && err == nil && token.Kind() == kind
		return []byte(token.String())
	}
	object := func(member func(name []byte)) {
		expect('{')
		for ok && d.PeekKind() != '}' {
			member(expect('"'))
		}
		expect('}')
	}
	object(func(name []byte) {
		switch string(name) {
		case "id":
			n.id = expect('"')
		case "reference":
			n.reference = expect('"')
		case "metadata":
			object(func(key []byte) { n.metadata = append(n.metadata, pair{key, expect('"')}) })
		default:
			ok = ok && d.SkipValue() == nil
		}
	})
	if !ok || d.InputOffset() != int64(len(text)) {
		return note{reference: []byte(text)}
	}
	return n
}

const fullNote = `{"id":"a-1","reference":"\"Bücher\"","date":"2026-12-21","metadata":{"k":"v","é":"\n"},"hold_seconds":5}`

func checkNote(t *testing.T, r *noteReader, text string) {
	t.Helper()
	got := fmt.Sprintf("%q", *r.read([]byte(text)))
	require.Equal(t, fmt.Sprintf("%q", decodeNote(text)), got, "%q", text)
}

func FuzzNoteIsReadAsTheLibraryReadsIt(f *testing.F) {
	for _, text := range []string{
		fullNote, "rent", `{}`, `{"metadata":{}}`, `{"metadata":null}`, `{"id":1}`, `{"id":"a","\u0069d":"b"}`,
		`{"x":[{"id":"a"},1e3,true],"id":"b"}`, `{"id":"\ud83d\ude00 \ud83d x \ude00\ud83d"}`,
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) { checkNote(t, new(noteReader), text) })
}

func TestNoteWithOneMistakeIsReadAsTheLibraryReadsIt(t *testing.T) {
	var r noteReader
	for i := range len(fullNote) + 1 {
		// Cut the note at each position, and insert or replace one character there.
		before, after := fullNote[:i], fullNote[i:]
		checkNote(t, &r, before)
		for _, c := range append(strings.Split("{}[],:\"\\ \t\r\n\x00\x7f\xff1u", ""), "") {
			checkNote(t, &r, before+c+after)
			checkNote(t, &r, before+c+after[min(1, len(after)):])
		}
	}
}

func TestReadingANoteDoesNotAllocate(t *testing.T) {
	var r noteReader
	text := []byte(fullNote)
	require.Zero(t, testing.AllocsPerRun(10, func() { r.read(text) }))
}
