package safetext

import "strings"

// ShellWord quotes a word for a POSIX shell, if it needs quoting.
func ShellWord(s string) string {
	plain := strings.Trim(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./:+@%") == ""
	if s != "" && plain {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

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
