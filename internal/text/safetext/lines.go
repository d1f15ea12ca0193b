package safetext

import "strings"

// EscapeLines is like Escape, but keeps newlines and tabs.
func EscapeLines(text string) string {
	var out strings.Builder
	for {
		i := strings.IndexAny(text, "\n\t")
		if i < 0 {
			return out.String() + Escape(text)
		}
		out.WriteString(Escape(text[:i]) + text[i:i+1])
		text = text[i+1:]
	}
}
