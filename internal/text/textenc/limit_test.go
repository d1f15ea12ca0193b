package textenc

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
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
		require.Equal(t, c.want, got, "%q", c.text)
		require.ErrorIs(t, err, c.err, "%q", c.text)
	}
}

func TestReadFileLimitsDecodedText(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	for data, want := range map[string]error{"\xff\xfea\x00b\x00c\x00d\x00": nil, "abcde": ErrTooLong, "\xff\xfe\xac\x20\xac\x20": ErrTooLong} {
		require.NoError(t, os.WriteFile(path, []byte(data), 0o600))
		_, err := ReadFile(path, 4)
		require.ErrorIs(t, err, want, "%q", data)
	}
}
