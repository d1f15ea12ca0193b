package textenc

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
)

func TestEncodings(t *testing.T) {
	world := "from,to\r\nZoë,می\u200cخواهم 👩\u200d💻\n" + strings.Repeat("é€😀", 2000)
	for name, enc := range map[string]encoding.Encoding{
		"UTF-8":             unicode.UTF8,
		"UTF-8 with a mark": unicode.UTF8BOM,
		"UTF-16LE":          unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE":          unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		for _, text := range []string{world, "", "a", "é"} {
			data, err := enc.NewEncoder().Bytes([]byte(text))
			require.NoError(t, err)
			got, err := Decode(data)
			require.NoError(t, err, name)
			require.Equal(t, text, string(got), name)

			// These reads split the mark, characters and line endings.
			for _, size := range []int{1, 1001} {
				got, err = io.ReadAll(NewReader(iotest.DataErrReader(&chunks{data, size})))
				require.NoError(t, err, name)
				require.Equal(t, text, string(got), name)
			}
		}
	}
}

type chunks struct {
	data []byte
	size int
}

func (c *chunks) Read(p []byte) (int, error) {
	if len(c.data) == 0 {
		return 0, io.EOF
	}
	n := copy(p, c.data[:min(c.size, len(c.data))])
	c.data = c.data[n:]
	return n, nil
}

func TestRefusals(t *testing.T) {
	for name, c := range map[string]struct{ data, cause string }{
		"NUL":                   {"first line\r\nb\rc\nd\x00\n", "line 4: invalid text (a NUL byte"},
		"Windows-1252":          {"café\ncaf\xe9\n", "line 2: invalid UTF-8 (byte 0xE9)"},
		"after a UTF-8 mark":    {"\ufeffa\ncaf\xe9\n", "line 2: invalid UTF-8 (byte 0xE9)"},
		"late in the text":      {strings.Repeat("é\r\n", 9000) + "\xff", "line 9001: invalid UTF-8"},
		"half of UTF-8":         {"a\xc3", "line 1: invalid UTF-8 (byte 0xC3)"},
		"lone surrogate":        {"\xff\xfe\n\x00\x00\xd8a\x00", "line 2: invalid UTF-16"},
		"half of UTF-16":        {"\xff\xfea\x00b", "line 1: invalid UTF-16"},
		"UTF-16 without a mark": {"a\x00b\x00", "line 1: invalid text (a NUL byte"},
		"UTF-32":                {"\xff\xfe\x00\x00a\x00\x00\x00", "line 1: invalid text (a NUL byte"},
	} {
		for _, size := range []int{1, 4096} {
			_, err := io.ReadAll(NewReader(&chunks{[]byte(c.data), size}))
			require.ErrorIs(t, err, ErrInvalid, name)
			require.ErrorContains(t, err, c.cause, name)
		}
	}
}

func TestReplacementCharacterIsValidUTF8(t *testing.T) {
	got, err := io.ReadAll(NewReader(strings.NewReader("\ufeffa\ufffd")))
	require.NoError(t, err)
	require.Equal(t, "a\ufffd", string(got))
}

func TestOnlyCommentsOfTOMLMayHaveOtherBytes(t *testing.T) {
	got, err := DecodeTOML([]byte("# Z\xfcrich\r\na = \"é#\" # caf\xe9"))
	require.NoError(t, err)
	require.Equal(t, "# Z?rich\r\na = \"é#\" # caf?", string(got))

	_, err = DecodeTOML([]byte("# Z\xfcrich\na = \"#caf\xe9\""))
	require.ErrorContains(t, err, "line 2: invalid UTF-8")
}

// A program that drives the shell through a pipe sends the next line only after the answer.
func TestLineIsReturnedWithoutReadingAhead(t *testing.T) {
	for _, first := range []string{"\n", "a\n", "é\n", "\ufeff\n", "\xff\xfe\n\x00"} {
		src := strings.NewReader(first + "next")
		_, err := NewLines(iotest.OneByteReader(src), 10).Next()
		require.NoError(t, err, "%q", first)
		require.Equal(t, len("next"), src.Len(), "%q", first)
	}
}

func FuzzDecode(f *testing.F) {
	for _, s := range []string{"", "a,b\n", "caf\xe9", "\xff\xfea\x00", "\x00\x00\xfe\xff\x00\x00\x00a"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		got, _ := Decode(data)
		require.True(t, utf8.Valid(got))
		require.NotContains(t, string(got), "\x00")
		require.LessOrEqual(t, len(got), 3*len(data))
	})
}
