package safetext

import "testing"

func TestShellWordKeepsTheWord(t *testing.T) {
	for word, want := range map[string]string{
		"a.txt": "a.txt", "my file.txt": "'my file.txt'", "": "''", "it's": `'it'\''s'`, "$HOME": "'$HOME'",
	} {
		if got := ShellWord(word); got != want {
			t.Errorf("ShellWord(%q) = %s, want %s", word, got, want)
		}
	}
}
