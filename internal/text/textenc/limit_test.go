package textenc

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestLines(t *testing.T) {
	for _, c := range []struct {
		text string
		want []string
		err  error
	}{
		{"a\r\n\r\nb\rc\n\ufeffd", []string{"a", "", "b", "c", "d"}, io.EOF},
		{"12345\n123456\n", []string{"12345"}, ErrTooLong},
		{"\xff\xfea\x00\n\x001\x000\x000", []string{"a"}, ErrInvalid}, // "100" must not arrive as "10"
	} {
		lines := NewLines(strings.NewReader(c.text), 5)
		var got []string
		line, err := lines.Next()
		for ; err == nil; line, err = lines.Next() {
			got = append(got, line)
		}
		if !slices.Equal(got, c.want) || !errors.Is(err, c.err) {
			t.Errorf("%q: got %q, %v", c.text, got, err)
		}
	}
}

func TestReadFileLimitsDecodedText(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	for data, want := range map[string]error{"\xff\xfea\x00b\x00c\x00d\x00": nil, "abcde": ErrTooLong, "\x80\x80": ErrTooLong} {
		if err := os.WriteFile(path, []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadFile(path, 4); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", data, err, want)
		}
	}
}
