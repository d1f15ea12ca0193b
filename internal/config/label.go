package config

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxLabel bounds a label's length in characters, so that it fits the console's header on a phone.
const maxLabel = 32

// CheckLabel returns an error if label is not a valid label for a bank. An empty label is valid,
// and means that the bank has none.
func CheckLabel(label string) error {
	unprintable := func(c rune) bool { return !unicode.IsPrint(c) || c == utf8.RuneError }
	if utf8.RuneCountInString(label) > maxLabel || strings.ContainsFunc(label, unprintable) {
		return fmt.Errorf("must have at most %d printable characters, for example \"staging\"", maxLabel)
	}
	return nil
}
