package search

import (
	"bytes"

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
	if text == "" {
		return &r.note
	}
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
