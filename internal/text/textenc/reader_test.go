package textenc

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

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
		if err != nil {
			t.Fatal(err)
		}
		if got, err := Decode(data); err != nil || string(got) != c.text {
			t.Errorf("Decode %v: %.40q, %v", c.enc, got, err)
		}
		// Reads of 1,001 bytes split characters and line endings.
		r := NewReader(iotest.DataErrReader(&chunks{data, 1001}))
		if got, err := io.ReadAll(r); err != nil || string(got) != c.text || r.Encoding() != c.name {
			t.Errorf("read %v: %.40q as %s, %v", c.enc, got, r.Encoding(), err)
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
			if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.cause) {
				t.Errorf("%q: got %v, want %q", c.data, err, c.cause)
			}
		}
	}
	if _, err := DecodeUnicode([]byte("caf\xe9")); !errors.Is(err, ErrInvalid) {
		t.Errorf("DecodeUnicode of Windows-1252: %v", err)
	}
}

func TestConcatenatedFiles(t *testing.T) {
	if got, err := Decode([]byte("café\ncaf\xe9\ncafé")); err != nil || string(got) != "café\ncafé\ncafé" {
		t.Errorf("got %q, %v", got, err)
	}
}

// A program that drives the shell through a pipe sends the next line only after the answer.
func TestLineIsReturnedWithoutReadingAhead(t *testing.T) {
	src := strings.NewReader("a\nb\n")
	p := make([]byte, 10)
	n, err := NewReader(iotest.OneByteReader(src)).Read(p)
	if string(p[:n]) != "a\n" || err != nil || src.Len() != 2 {
		t.Errorf("got %q, %v with %d bytes unread", p[:n], err, src.Len())
	}
}

func FuzzDecode(f *testing.F) {
	for _, s := range []string{"", "a,b\n", "caf\xe9", "\xff\xfea\x00", "\x00\x00\xfe\xff\x00\x00\x00a"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		got, _ := Decode(data)
		if !utf8.Valid(got) || bytes.IndexByte(got, 0) >= 0 || len(got) > 3*len(data) {
			t.Errorf("%q is decoded as %q", data, got)
		}
	})
}
