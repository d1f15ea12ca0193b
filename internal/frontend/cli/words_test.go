package cli

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestShellWordKeepsTheWord(t *testing.T) {
	for word, want := range map[string]string{
		"a.txt": "a.txt", "my file.txt": "'my file.txt'", "": "''", "it's": `'it'\''s'`, "$HOME": "'$HOME'",
	} {
		if got := shellWord(word); got != want {
			t.Errorf("shellWord(%q) = %s, want %s", word, got, want)
		}
	}
}

func TestThousands(t *testing.T) {
	for in, want := range map[string]string{
		"": "", "0": "0", "999": "999", "1204": "1,204", "-30000": "-30,000", "1234567": "1,234,567", "1.5": "1.5", "-": "-", "x1234": "x1234",
	} {
		if got := thousands(in); got != want {
			t.Errorf("thousands(%q) = %q, want %q", in, got, want)
		}
	}
}

// Every integer is read as math would have it, whatever its size.
func TestIntegerIsCanonical(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.Int64().Draw(t, "n")
		zeros := strings.Repeat("0", rapid.IntRange(0, 5).Draw(t, "zeros"))
		text := fmt.Sprint(n)
		typed := zeros + text
		if n < 0 {
			typed = "-" + zeros + text[1:]
		}
		if got, ok := integer(typed); !ok || got != text {
			t.Fatalf("integer(%q) = %q, %v", typed, got, ok)
		}
	})
}
