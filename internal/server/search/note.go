package search

import "slices"

// note is the searchable content of a payment's text, which package client writes as JSON.
type note struct {
	id, reference []byte
	metadata      []pair
}

type pair struct{ key, value []byte }

// noteReader reads notes and reuses its memory.
type noteReader struct {
	json jsonScanner
	note note
}

// read parses a text. As in client.ParseNote, a text that is not a JSON note is treated as a plain
// reference. The result shares memory with text, and is valid until the next call.
func (r *noteReader) read(text []byte) *note {
	r.note = note{metadata: r.note.metadata[:0]}
	r.json.reset(text)
	if !r.json.object(r.field) || !r.json.atEnd() {
		r.note = note{reference: text, metadata: r.note.metadata[:0]}
	}
	return &r.note
}

func (r *noteReader) field(name []byte) (ok bool) {
	switch string(name) {
	case "id":
		r.note.id, ok = r.json.text()
	case "reference":
		r.note.reference, ok = r.json.text()
	case "metadata":
		ok = r.json.object(r.pair)
	default:
		ok = r.json.skipValue()
	}
	return ok
}

func (r *noteReader) pair(key []byte) bool {
	value, ok := r.json.text()
	r.note.metadata = append(r.note.metadata, pair{key, value})
	return ok
}

// hasPair reports whether the metadata maps key to value.
func (n *note) hasPair(key, value string) bool {
	return slices.ContainsFunc(n.metadata, func(p pair) bool {
		return string(p.key) == key && string(p.value) == value
	})
}

// appendHashes appends the hashes of all words and metadata pairs.
func (n *note) appendHashes(hashes []uint64) []uint64 {
	hashes = appendIndexed(appendIndexed(hashes, n.id), n.reference)
	for _, p := range n.metadata {
		hashes = appendIndexed(append(hashes, hashPair(p)), p.value)
	}
	return hashes
}
