package textenc

import (
	"bytes"
	"encoding/binary"
)

// encoding describes a Unicode encoding form.
type encoding struct {
	name      string
	mark      string // the byte-order mark
	unitBytes int
	order     binary.ByteOrder
}

var (
	utf32LE = encoding{"UTF-32LE", "\xff\xfe\x00\x00", 4, binary.LittleEndian}
	utf32BE = encoding{"UTF-32BE", "\x00\x00\xfe\xff", 4, binary.BigEndian}
	utf16LE = encoding{"UTF-16LE", "\xff\xfe", 2, binary.LittleEndian}
	utf16BE = encoding{"UTF-16BE", "\xfe\xff", 2, binary.BigEndian}
	plain   = encoding{UTF8, "\xef\xbb\xbf", 1, nil}
)

// detect returns the encoding of a text that begins with head, and whether it has a byte-order
// mark. Without a mark, UTF-16 and UTF-32 are recognised by the zero bytes of ASCII characters.
func detect(head []byte) (enc encoding, marked bool) {
	for _, enc := range []encoding{utf32LE, utf32BE, utf16LE, utf16BE, plain} {
		if bytes.HasPrefix(head, []byte(enc.mark)) {
			return enc, true
		}
	}
	head = head[:min(len(head), 1024)&^3]
	var zeros [4]int
	for i, b := range head {
		if b == 0 {
			zeros[i%4]++
		}
	}
	groups, even, odd := len(head)/4, zeros[0]+zeros[2], zeros[1]+zeros[3]
	switch {
	case groups == 0:
		return plain, false
	case zeros[3] == groups && 2*zeros[2] > groups && 2*zeros[0] < groups:
		return utf32LE, false
	case zeros[0] == groups && 2*zeros[1] > groups && 2*zeros[3] < groups:
		return utf32BE, false
	case head[0] != 0 && head[1] == 0 && head[2] != 0 && head[3] == 0:
		return utf16LE, false
	case head[0] == 0 && head[1] != 0 && head[2] == 0 && head[3] != 0:
		return utf16BE, false
	case odd > 1 && 4*odd > groups && odd > 4*even:
		return utf16LE, false
	case even > 1 && 4*even > groups && even > 4*odd:
		return utf16BE, false
	}
	return plain, false
}

// binaryFormat names the file format that head begins with, if users are likely to mistake it for
// text. Otherwise it returns "".
func binaryFormat(head []byte) string {
	for _, f := range []struct{ magic, name string }{
		{"PK\x03\x04", "a ZIP archive, such as an .xlsx, .ods or .docx file"},
		{"\xd0\xcf\x11\xe0", "an .xls or .doc file, or a password-protected Office file"},
		{"%PDF-", "a PDF document"},
		{"\x1f\x8b", "a gzip archive"},
		{"\x28\xb5\x2f\xfd", "a zstd archive"},
		{"\x89PNG", "a PNG image"},
		{"\xff\xd8\xff", "a JPEG image"},
	} {
		if bytes.HasPrefix(head, []byte(f.magic)) {
			return f.name
		}
	}
	return ""
}
