package config

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxLabel is the most characters of a label. That many fit into the console's header on a phone.
const maxLabel = 32

// CheckLabel reports whether a text can be a bank's label. The empty text means that there is none.
func CheckLabel(label string) error {
	unprintable := func(c rune) bool { return !unicode.IsPrint(c) || c == utf8.RuneError }
	if utf8.RuneCountInString(label) > maxLabel || strings.ContainsFunc(label, unprintable) {
		return fmt.Errorf("must have at most %d printable characters, for example \"staging\"", maxLabel)
	}
	return nil
}
