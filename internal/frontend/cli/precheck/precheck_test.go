package precheck

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// Leading zeros do not change an integer.
func TestIntegerIsCanonical(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.Int64().Draw(t, "n")
		zeros := strings.Repeat("0", rapid.IntRange(0, 5).Draw(t, "zeros"))
		text := fmt.Sprint(n)
		typed := zeros + text
		if n < 0 {
			typed = "-" + zeros + text[1:]
		}
		if got, ok := Integer(typed); !ok || got != text {
			t.Fatalf("Integer(%q) = %q, %v; want %q, true", typed, got, ok, text)
		}
	})
}
