package output

import "strings"

// Verdict returns yes or no according to ok, or "not comparable" if ok is nil.
func Verdict(ok *bool, yes, no string) string {
	switch {
	case ok == nil:
		return "not comparable"
	case *ok:
		return yes
	}
	return no
}

// WithMarks adds the marks of skipped checks to a cell of the table format.
func WithMarks(cell string, overdraw, forced bool) string {
	if overdraw {
		cell = strings.TrimPrefix(cell+", overdraw", ", ")
	}
	if forced {
		cell = strings.TrimPrefix(cell+", forced", ", ")
	}
	return cell
}
