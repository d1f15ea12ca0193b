package safetext

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

// isControl reports whether a character must be escaped. The web console has the same list.
func isControl(r rune) bool {
	return unicode.IsControl(r) ||
		0x2028 <= r && r <= 0x202e || // line and paragraph separators, direction embeddings and overrides
		0x2066 <= r && r <= 0x206f || // direction isolates, deprecated format controls
		0xfff9 <= r && r <= 0xfffb || // annotation controls
		r == 0xfeff || r == 0xfffe || r == 0xffff
}

// Escape replaces control characters with escapes such as \t and \u202e, and invalid UTF-8 with
// U+FFFD. Backslashes are unchanged, so the result is for display and cannot be decoded.
func Escape(text string) string {
	if !strings.ContainsFunc(text, isControl) && utf8.ValidString(text) {
		return text
	}
	var out strings.Builder
	for _, r := range text {
		switch i := strings.IndexRune("\t\n\r", r); {
		case i >= 0:
			out.WriteString([]string{`\t`, `\n`, `\r`}[i])
		case isControl(r):
			fmt.Fprintf(&out, `\u%04x`, r)
		default:
			out.WriteRune(r)
		}
	}
	return out.String()
}

// JSON escapes the control characters that encoding/json leaves in strings. The value is unchanged.
func JSON(encoded []byte) []byte {
	if isASCII(encoded) && bytes.IndexByte(encoded, 0x7f) < 0 {
		return encoded
	}
	missed := func(r rune) bool { return r >= 0x7f && isControl(r) }
	var out []byte
	for {
		i := bytes.IndexFunc(encoded, missed)
		if i < 0 && out == nil {
			return encoded
		}
		if i < 0 {
			return append(out, encoded...)
		}
		r, size := utf8.DecodeRune(encoded[i:])
		out = fmt.Appendf(append(out, encoded[:i]...), `\u%04x`, r)
		encoded = encoded[i+size:]
	}
}

// isASCII checks eight bytes at a time, because every byte of a response passes through it.
func isASCII(text []byte) bool {
	var all uint64
	for ; len(text) >= 8; text = text[8:] {
		all |= binary.LittleEndian.Uint64(text)
	}
	for _, b := range text {
		all |= uint64(b)
	}
	return all&0x8080808080808080 == 0
}

// JSONWriter applies [JSON] to each write. A write must not end inside a character; json.Encoder
// writes whole values.
type JSONWriter struct{ To io.Writer }

// Write implements io.Writer.
func (w JSONWriter) Write(encoded []byte) (int, error) {
	if _, err := w.To.Write(JSON(encoded)); err != nil {
		return 0, err
	}
	return len(encoded), nil
}
