package excerpt

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// Sizes in bytes.
const (
	keptBytes    = 100  // of input that is cut
	quotedBytes  = 120  // a longer quoted string is cut
	wordBytes    = 256  // a longer word is cut; paths in suggested commands must stay whole
	flagBytes    = 32   // no flag is longer
	messageBytes = 4096 // a longer message loses its middle
)

const ellipsis = "..."

// token matches an access token, or the beginning of one. It is a JWT, so its header is a JSON
// object in base64.
var token = regexp.MustCompile(`eyJ[\w-]{20,}\.[\w.-]*[\w-]`)

// windowsPath matches the beginning of a quoted path in a suggested command, which counts as a word.
// %q would have doubled the backslash.
var windowsPath = regexp.MustCompile(`^"([A-Za-z]:|\.\.?)\\[^\\]`)

// flagAtEnd matches a flag of a suggested command. On Windows its value is in double quotes, and counts
// as a word too.
var flagAtEnd = regexp.MustCompile(`--[a-z0-9-]+ $`)

// Message returns an error message in which access tokens are hidden, and long quoted strings and
// long words are cut to about 100 bytes. The result has at most about 4 KiB, whatever the message
// contains.
func Message(text string) string {
	text = token.ReplaceAllLiteralString(text, "[token]")
	if len(text) <= quotedBytes {
		return text
	}
	var out strings.Builder
	for text != "" {
		n := quotedLength(text)
		isArgument := quotedBytes < n && n <= wordBytes && flagAtEnd.MatchString(out.String()[max(0, out.Len()-flagBytes):])
		if n > quotedBytes && !isArgument && !windowsPath.MatchString(text) {
			out.WriteString(strings.TrimRight(head(text, keptBytes), `\`) + ellipsis + `"`)
			text = text[n:]
			continue
		}
		if n == 0 {
			if n = strings.IndexAny(text[1:], " \n\"") + 1; n == 0 {
				n = len(text)
			}
		}
		if n > wordBytes {
			out.WriteString(head(text, keptBytes) + ellipsis)
		} else {
			out.WriteString(text[:n])
		}
		text = text[n:]
	}
	if text = out.String(); len(text) > messageBytes { // unquoted input with spaces in it
		return head(text, 2*keptBytes) + ellipsis + strings.ToValidUTF8(text[len(text)-2*keptBytes:], "")
	}
	return text
}

// quotedLength returns the length of the string that text begins with, as %q writes it, or 0 if
// there is none. A string without a closing quote extends to the end of the text.
func quotedLength(text string) int {
	if text[0] != '"' {
		return 0
	}
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return len(text)
}

// head returns about the first n bytes of a longer text, without splitting a character.
func head(text string, n int) string {
	for least := n - utf8.UTFMax; n > least && !utf8.RuneStart(text[n]); {
		n--
	}
	return text[:n]
}
