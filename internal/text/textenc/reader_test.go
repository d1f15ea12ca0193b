package textenc

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
	xencoding "golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

func TestEncodings(t *testing.T) {
	western := strings.Repeat("1,2,3\r\n", 20000) + "„Gruß“;« café »;5 €\n"
	world := "from,to\nZoë,می\u200cخواهم 👩\u200d💻\n" + strings.Repeat("é€😀", 20000)
	for _, c := range []struct {
		name string
		enc  xencoding.Encoding
		text string
	}{
		{UTF8, unicode.UTF8, world},
		{UTF8, unicode.UTF8BOM, world},
		{UTF8, unicode.UTF8BOM, ""},
		{Windows1252, charmap.Windows1252, western},
		{Windows1252, charmap.Windows1252, strings.Repeat("é", 100000)},
		{"UTF-16LE", unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), world},
		{"UTF-16LE", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), world},
		{"UTF-16LE", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), "{}"},
		{"UTF-16BE", unicode.UTF16(unicode.BigEndian, unicode.UseBOM), world},
		{"UTF-16BE", unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), world},
		{"UTF-32LE", utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), world},
		{"UTF-32LE", utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM), world},
		{"UTF-32BE", utf32.UTF32(utf32.BigEndian, utf32.UseBOM), world},
		{"UTF-32BE", utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM), world},
	} {
		data, err := c.enc.NewEncoder().Bytes([]byte(c.text))
		require.NoError(t, err)
		got, err := Decode(data)
		require.NoError(t, err, "Decode %v", c.enc)
		require.Equal(t, c.text, string(got), "Decode %v", c.enc)

		// Reads of 1,001 bytes split characters and line endings.
		r := NewReader(iotest.DataErrReader(&chunks{data, 1001}))
		got, err = io.ReadAll(r)
		require.NoError(t, err, "read %v", c.enc)
		require.Equal(t, c.text, string(got), "read %v", c.enc)
		require.Equal(t, c.name, r.Encoding(), "read %v", c.enc)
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
	for _, c := range []struct {
		data  string
		want  error
		cause string
	}{
		{"PK\x03\x04\x14\x00\x06\x00", ErrBinary, "ZIP archive"},
		{"%PDF-1.7\n", ErrBinary, "PDF"},
		{"first line\r\nb\rc\nd\x00\n", ErrBinary, "line 4: "},
		{strings.Repeat("\x00", 100), ErrBinary, "NUL"},
		{"\ufeffa\ncaf\xe9\n", ErrInvalid, "line 2: invalid UTF-8 (byte 0xE9)"},
		{"café \xff\n", ErrInvalid, "0xFF"},
		{"\xff\xfea\x00\x00\xd8a\x00", ErrInvalid, "UTF-16LE (code unit 0xD800)"},
		{"\xff\xfea\x00b", ErrInvalid, "middle of a character"},
		{"\xff\xfe\x00\x00\x00\x00\x11\x00", ErrInvalid, "UTF-32LE"},
	} {
		for _, size := range []int{1, 4096} {
			_, err := io.ReadAll(NewReader(&chunks{[]byte(c.data), size}))
			require.ErrorIs(t, err, c.want, "%q", c.data)
			require.ErrorContains(t, err, c.cause, "%q", c.data)
		}
	}
	_, err := DecodeUnicode([]byte("caf\xe9"))
	require.ErrorIs(t, err, ErrInvalid, "DecodeUnicode of Windows-1252")
}

func TestConcatenatedFiles(t *testing.T) {
	got, err := Decode([]byte("café\ncaf\xe9\ncafé"))
	require.NoError(t, err)
	require.Equal(t, "café\ncafé\ncafé", string(got))
}

// A program that drives the shell through a pipe sends the next line only after the answer.
func TestLineIsReturnedWithoutReadingAhead(t *testing.T) {
	src := strings.NewReader("a\nb\n")
	p := make([]byte, 10)
	n, err := NewReader(iotest.OneByteReader(src)).Read(p)
	require.NoError(t, err)
	require.Equal(t, "a\n", string(p[:n]))
	require.Equal(t, 2, src.Len())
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
