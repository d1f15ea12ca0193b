package search

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"
)

// note is the searchable content of a payment's text, which package client writes as JSON.
type note struct {
	id, reference string
	metadata      []pair
}

type pair struct{ key, value string }

// noteReader reads notes and reuses its memory. It works with tokens, because every replica parses
// every note, and reflection takes several times as long.
type noteReader struct {
	input   bytes.Buffer
	decoder jsontext.Decoder
	note    note
}

// read parses a text. As in client.ParseNote, a text that is not a note is a reference. The result
// is valid until the next call.
func (r *noteReader) read(text string) *note {
	r.note = note{metadata: r.note.metadata[:0]}
	if text == "" || r.note.readSimple(text) {
		return &r.note
	}
	return r.readJSON(text)
}

// readSimple reads the usual note, which has only strings, no escapes and no white space, in a
// fraction of the decoder's time. It returns false for any other text, and leaves n undefined then.
func (n *note) readSimple(text string) bool {
	rest, ok := strings.CutPrefix(text, "{")
	for inMetadata := false; ok; rest, ok = strings.CutPrefix(rest, ",") {
		var key, value string
		if key, rest, ok = cutSimpleString(rest); !ok || !strings.HasPrefix(rest, ":") {
			return false
		}
		if rest = rest[1:]; key == "metadata" && !inMetadata {
			if !strings.HasPrefix(rest, "{") {
				return false
			}
			if key, rest, ok = cutSimpleString(rest[1:]); !ok || !strings.HasPrefix(rest, ":") {
				return false
			}
			rest, inMetadata = rest[1:], true
		}
		switch value, rest, ok = cutSimpleString(rest); {
		case !ok:
			return false
		case inMetadata:
			n.metadata = append(n.metadata, pair{key, value})
		case key == "id":
			n.id = value
		case key == "reference":
			n.reference = value
		}
		if inMetadata && strings.HasPrefix(rest, "}") {
			rest, inMetadata = rest[1:], false
		}
		if rest == "}" && !inMetadata {
			return utf8.ValidString(text)
		}
	}
	return false
}

// cutSimpleString cuts a JSON string without escapes from the beginning of a text.
func cutSimpleString(text string) (content, rest string, ok bool) {
	if !strings.HasPrefix(text, `"`) {
		return "", "", false
	}
	for i := 1; i < len(text) && text[i] >= ' ' && text[i] != '\\'; i++ {
		if text[i] == '"' {
			return text[1:i], text[i+1:], true
		}
	}
	return "", "", false
}

// readJSON is read for any text.
func (r *noteReader) readJSON(text string) *note {
	r.note = note{metadata: r.note.metadata[:0]}
	r.input.Reset()
	r.input.WriteString(text)
	r.decoder.Reset(&r.input, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	if !r.object(r.field) || r.decoder.InputOffset() != int64(len(text)) {
		r.note = note{reference: text}
	}
	return &r.note
}

// object reads a JSON object, and calls member to read the value of each name.
func (r *noteReader) object(member func(name string) bool) bool {
	if t, err := r.decoder.ReadToken(); err != nil || t.Kind() != '{' {
		return false
	}
	for {
		t, err := r.decoder.ReadToken()
		if err != nil || t.Kind() == '}' {
			return err == nil
		}
		if !member(t.String()) {
			return false
		}
	}
}

func (r *noteReader) field(name string) bool {
	switch name {
	case "id":
		return r.text(&r.note.id)
	case "reference":
		return r.text(&r.note.reference)
	case "metadata":
		return r.object(func(key string) bool {
			r.note.metadata = append(r.note.metadata, pair{key: key})
			return r.text(&r.note.metadata[len(r.note.metadata)-1].value)
		})
	}
	return r.decoder.SkipValue() == nil
}

func (r *noteReader) text(into *string) bool {
	t, err := r.decoder.ReadToken()
	if err != nil || t.Kind() != '"' {
		return false
	}
	*into = t.String()
	return true
}

// appendHashes appends the hashes of all words and metadata pairs.
func (n *note) appendHashes(hashes []uint64) []uint64 {
	hashes = appendIndexed(appendIndexed(hashes, n.id), n.reference)
	for _, p := range n.metadata {
		hashes = appendIndexed(append(hashes, hashPair(p)), p.value)
	}
	return hashes
}
