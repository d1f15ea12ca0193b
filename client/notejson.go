package client

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"unicode/utf8"
)

// appendJSON appends exactly what encoding/json writes for the note without HTML escapes, at a
// fraction of the cost. Servers compare the text of a retry byte by byte, so it must never change.
func (n *Note) appendJSON(b []byte) []byte {
	b = append(b, '{')
	if n.ID != "" {
		b = appendJSONString(appendJSONName(b, "id"), n.ID)
	}
	if n.Reference != "" {
		b = appendJSONString(appendJSONName(b, "reference"), n.Reference)
	}
	if n.Date != "" {
		b = appendJSONString(appendJSONName(b, "date"), n.Date)
	}
	if len(n.Metadata) > 0 {
		b = append(appendJSONName(b, "metadata"), '{')
		for _, key := range slices.Sorted(maps.Keys(n.Metadata)) {
			b = appendJSONString(appendJSONName(b, key), n.Metadata[key])
		}
		b = append(b, '}')
	}
	if n.HoldSeconds != 0 {
		b = strconv.AppendInt(appendJSONName(b, "hold_seconds"), n.HoldSeconds, 10)
	}
	return append(b, '}')
}

// appendJSONName begins the next member of an open object.
func appendJSONName(b []byte, name string) []byte {
	if b[len(b)-1] != '{' {
		b = append(b, ',')
	}
	return append(appendJSONString(b, name), ':')
}

func appendJSONString(b []byte, text string) []byte {
	if !needsEscapes(text) {
		b = append(b, '"')
		b = append(b, text...)
		return append(b, '"')
	}
	var quoted bytes.Buffer
	e := json.NewEncoder(&quoted)
	e.SetEscapeHTML(false)
	_ = e.Encode(text) // every string can be encoded
	return append(b, bytes.TrimSpace(quoted.Bytes())...)
}

// needsEscapes reports whether encoding/json may write a text other than as it is.
func needsEscapes(text string) bool {
	for _, r := range text {
		if r < ' ' || r == '"' || r == '\\' || r == '\u2028' || r == '\u2029' || r == utf8.RuneError {
			return true
		}
	}
	return false
}
