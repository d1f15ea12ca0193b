package client

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// This file writes and reads the JSON of a Note without reflection, which would be a sixth of the
// client's work for a payment and almost half of it for an event. Escape sequences are left to
// encoding/json.
//
// Stored digests cover these bytes, so a retry must produce the same ones in every release: those
// of encoding/json without HTML escaping. FuzzNoteEncoding and FuzzParseNote compare with it.

// appendNote appends the JSON of a note.
func appendNote(b []byte, n *Note) []byte {
	b = append(b, '{')
	if n.ID != "" {
		b = appendJSONString(append(b, `"id":`...), n.ID)
	}
	if n.Reference != "" {
		b = appendJSONString(append(appendComma(b), `"reference":`...), n.Reference)
	}
	if n.Date != "" {
		b = appendJSONString(append(appendComma(b), `"date":`...), n.Date)
	}
	if len(n.Metadata) > 0 {
		b = appendMetadata(append(appendComma(b), `"metadata":`...), n.Metadata)
	}
	if n.HoldSeconds != 0 {
		b = strconv.AppendInt(append(appendComma(b), `"hold_seconds":`...), n.HoldSeconds, 10)
	}
	return append(b, '}')
}

func appendMetadata(b []byte, metadata map[string]string) []byte {
	keys := slices.AppendSeq(make([]string, 0, 8), maps.Keys(metadata)) // usually on the stack
	slices.Sort(keys)
	b = append(b, '{')
	for _, key := range keys {
		b = appendJSONString(appendComma(b), key)
		b = appendJSONString(append(b, ':'), metadata[key])
	}
	return append(b, '}')
}

// appendComma prepares for a member of an object. The first one needs no comma.
func appendComma(b []byte) []byte {
	if b[len(b)-1] == '{' {
		return b
	}
	return append(b, ',')
}

func appendJSONString(b []byte, text string) []byte {
	if literalPrefix(text) == len(text) {
		b = append(b, '"')
		b = append(b, text...)
		return append(b, '"')
	}
	var quoted bytes.Buffer
	e := json.NewEncoder(&quoted)
	e.SetEscapeHTML(false)
	_ = e.Encode(text) // every string can be encoded
	return append(b, bytes.TrimSuffix(quoted.Bytes(), []byte("\n"))...)
}

// literalPrefix returns how many bytes at the start of a text are the same in a JSON string.
func literalPrefix(text string) int {
	for i := 0; i < len(text); {
		c := text[i]
		if c < ' ' || c == '"' || c == '\\' {
			return i
		}
		if c < utf8.RuneSelf {
			i++
			continue
		}
		r, size := utf8.DecodeRuneInString(text[i:])
		if r == utf8.RuneError || r == '\u2028' || r == '\u2029' {
			return i
		}
		i += size
	}
	return len(text)
}

// scanNote reads what appendNote has written, if it has no escape sequence. ok is false for any
// other text, which may still be valid JSON. The note shares its memory with text.
func scanNote(text string) (n Note, ok bool) {
	s := noteScanner{rest: text}
	s.expect("{")
	for more := true; more; more = s.accept(",") {
		switch {
		case s.accept(`"id":`):
			n.ID = s.literal()
		case s.accept(`"reference":`):
			n.Reference = s.literal()
		case s.accept(`"date":`):
			n.Date = s.literal()
		case n.Metadata == nil && s.accept(`"metadata":`):
			n.Metadata = s.metadata()
		case s.accept(`"hold_seconds":`):
			n.HoldSeconds = s.lastNumber()
		default:
			s.fail()
		}
	}
	return n, s.rest == "}"
}

// noteScanner consumes a text from its start.
type noteScanner struct {
	rest string // empty after a failure, so that every later step fails too
}

func (s *noteScanner) fail() { s.rest = "" }

// accept consumes a prefix if it is there.
func (s *noteScanner) accept(prefix string) (found bool) {
	s.rest, found = strings.CutPrefix(s.rest, prefix)
	return found
}

func (s *noteScanner) expect(prefix string) {
	if !s.accept(prefix) {
		s.fail()
	}
}

// literal reads a string without escape sequences.
func (s *noteScanner) literal() string {
	s.expect(`"`)
	text := s.rest[:literalPrefix(s.rest)]
	s.rest = s.rest[len(text):]
	s.expect(`"`)
	return text
}

func (s *noteScanner) metadata() map[string]string {
	metadata := map[string]string{}
	s.expect("{")
	for more := true; more; more = s.accept(",") {
		key := s.literal()
		s.expect(":")
		metadata[key] = s.literal()
	}
	s.expect("}")
	return metadata
}

// lastNumber reads an integer that only the closing brace follows.
func (s *noteScanner) lastNumber() int64 {
	n, _ := strconv.ParseInt(strings.TrimSuffix(s.rest, "}"), 10, 64)
	s.expect(strconv.FormatInt(n, 10)) // fails after an error, and for +1 and 01, which are not JSON
	return n
}
