package httpapi

import (
	"encoding/hex"
	"net/http"
	"strings"
)

// traceparentLength is that of VERSION-TRACE-PARENT-FLAGS, whose fields have 2, 32, 16 and 2 digits.
const traceparentLength = 55

// traceIDOf returns the trace id of a request's traceparent header, as W3C Trace Context defines it.
// It returns zero if the header is missing, repeated or invalid.
func traceIDOf(h http.Header) (id [16]byte) {
	values := h["Traceparent"]
	if len(values) != 1 || !isTraceparent(values[0]) {
		return id
	}
	_, _ = hex.Decode(id[:], []byte(values[0][3:35])) // the digits have been checked
	return id
}

// isTraceparent reports whether text is a valid value of the header.
func isTraceparent(text string) bool {
	if len(text) < traceparentLength {
		return false
	}
	for i := range traceparentLength {
		c := text[i]
		valid := '0' <= c && c <= '9' || 'a' <= c && c <= 'f'
		if i == 2 || i == 35 || i == 52 {
			valid = c == '-'
		}
		if !valid {
			return false
		}
	}
	version, trace, parent := text[:2], text[3:35], text[36:52]
	if version == "ff" || allZeros(trace) || allZeros(parent) {
		return false
	}
	// Only later versions may have further fields.
	rest := text[traceparentLength:]
	return rest == "" || version != "00" && rest[0] == '-'
}

func allZeros(digits string) bool { return strings.TrimLeft(digits, "0") == "" }
