package textenc

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// Names that [Reader.Encoding] returns, besides UTF-16LE, UTF-16BE, UTF-32LE and UTF-32BE.
const (
	UTF8        = "UTF-8"
	Windows1252 = "Windows-1252"
)

// Errors of a Reader. They are wrapped in an error that gives the line and the cause.
var (
	// ErrBinary reports input that is not text.
	ErrBinary = errors.New("not text")
	// ErrInvalid reports text that is not valid in its encoding.
	ErrInvalid = errors.New("invalid")
)

// A Reader's buffer starts small, because most inputs are, and grows while the input fills it.
const (
	bufferBytesMin = 1 << 10
	bufferBytesMax = 64 << 10
)

// Reader decodes a stream into UTF-8 in constant memory. It returns each line as soon as the line
// has arrived, so it can read from a pipe that waits for answers. If the input is invalid, it
// returns the text before the error first, which may end in the middle of a line.
type Reader struct {
	src         io.Reader
	srcErr      error // what src returned last
	unicodeOnly bool
	enc         encoding // zero until the first bytes are read
	sawLegacy   bool     // a line was read as Windows-1252

	in      []byte // read but not decoded
	out     []byte // decoded
	sent    int    // bytes of out that were returned
	lines   int    // line endings before out
	afterCR bool   // the text before out ends with CR
	err     error  // returned once out is empty
}

// NewReader returns a Reader that accepts Unicode and Windows-1252. The five bytes that
// Windows-1252 leaves undefined become U+FFFD.
func NewReader(src io.Reader) *Reader { return &Reader{src: src} }

// NewUnicodeReader returns a Reader that accepts only UTF-8, UTF-16 and UTF-32.
func NewUnicodeReader(src io.Reader) *Reader { return &Reader{src: src, unicodeOnly: true} }

// Decode is [NewReader] for a text in memory. The result may share memory with data.
func Decode(data []byte) ([]byte, error) { return decodeAll(data, false) }

// DecodeUnicode is [NewUnicodeReader] for a text in memory. The result may share memory with data.
func DecodeUnicode(data []byte) ([]byte, error) { return decodeAll(data, true) }

func decodeAll(data []byte, unicodeOnly bool) ([]byte, error) {
	if isText(data) && binaryFormat(data) == "" {
		return bytes.TrimPrefix(data, []byte(plain.mark)), nil
	}
	return io.ReadAll(&Reader{src: bytes.NewReader(data), unicodeOnly: unicodeOnly})
}

// Encoding returns the name of the encoding of what has been read so far. It changes from UTF8 to
// Windows1252 at the first line that is not valid UTF-8, so it is final only at the end of the input.
func (r *Reader) Encoding() string {
	switch {
	case r.sawLegacy:
		return Windows1252
	case r.enc.name == "":
		return UTF8
	}
	return r.enc.name
}

// Read implements io.Reader. Errors: ErrBinary, ErrInvalid, and those of the source, unwrapped.
func (r *Reader) Read(p []byte) (int, error) {
	for r.sent == len(r.out) {
		if r.err != nil {
			return 0, r.err
		}
		r.countLines()
		r.fill()
		if r.err = r.decode(); r.err == nil {
			r.err = r.srcErr
		}
	}
	n := copy(p, r.out[r.sent:])
	r.sent += n
	return n, nil
}

// fill reads from the source once.
func (r *Reader) fill() {
	n, err := r.src.Read(r.space())
	r.in, r.srcErr = r.in[:len(r.in)+n], err
	if len(r.in) == cap(r.in) && cap(r.in) < bufferBytesMax {
		r.in = append(make([]byte, 0, 4*cap(r.in)), r.in...)
	}
}

func (r *Reader) space() []byte {
	if r.in == nil {
		r.in = make([]byte, 0, bufferBytesMin)
	}
	return r.in[len(r.in):cap(r.in)]
}

// decode moves as much of r.in to r.out as can be decoded without further input.
func (r *Reader) decode() error {
	if r.enc.name == "" {
		shortLine := bytes.HasSuffix(r.in, []byte("\n")) && isText(r.in)
		if len(r.in) < 8 && r.srcErr == nil && !shortLine {
			return nil
		}
		if name := binaryFormat(r.in); name != "" {
			return fmt.Errorf("%w but %s; save it as UTF-8 text", ErrBinary, name)
		}
		var marked bool
		if r.enc, marked = detect(r.in); marked {
			r.unicodeOnly = true
			r.consume(len(r.enc.mark))
		}
	}
	if r.enc.unitBytes == 1 {
		return r.decodeLines()
	}
	return r.decodeUnits()
}

func (r *Reader) consume(n int) { r.in = r.in[:copy(r.in, r.in[n:])] }

// decodeLines decodes UTF-8 and Windows-1252. Each line is judged by itself, because the first
// accented letter may come after millions of lines, and because files get concatenated.
func (r *Reader) decodeLines() error {
	end := bytes.LastIndexAny(r.in, "\r\n") + 1
	switch {
	case r.srcErr == io.EOF:
		end = len(r.in)
	case end == 0 && len(r.in) == cap(r.in): // a very long line: stop before a partial character
		end = len(r.in) - 1
		for end > len(r.in)-utf8.UTFMax && !utf8.RuneStart(r.in[end]) {
			end--
		}
	}
	defer r.consume(end)
	text := r.in[:end]
	if isText(text) {
		r.out = append(r.out, text...)
		return nil
	}
	for len(text) > 0 {
		n := bytes.IndexAny(text, "\r\n") + 1
		if n == 0 {
			n = len(text)
		}
		line := text[:n]
		text = text[n:]
		switch {
		case bytes.IndexByte(line, 0) >= 0:
			return r.errNUL()
		case utf8.Valid(line):
			r.out = append(r.out, line...)
		case r.unicodeOnly || hasUTF8(line):
			return r.errInvalid(fmt.Sprintf("byte 0x%02X", firstInvalid(line)))
		default:
			r.sawLegacy = true
			for _, b := range line {
				r.out = utf8.AppendRune(r.out, charmap.Windows1252.DecodeByte(b))
			}
		}
	}
	return nil
}

// decodeUnits decodes UTF-16 and UTF-32. The decoders of golang.org/x/text are not used here,
// because they replace invalid input without reporting it.
func (r *Reader) decodeUnits() error {
	rest := r.in
	for len(rest) >= r.enc.unitBytes {
		c, n := rune(r.enc.order.Uint16(rest)), r.enc.unitBytes
		if n == 4 {
			c = rune(r.enc.order.Uint32(rest))
		} else if utf16.IsSurrogate(c) {
			if len(rest) < 4 {
				break
			}
			if pair := utf16.DecodeRune(c, rune(r.enc.order.Uint16(rest[2:]))); pair != utf8.RuneError {
				c, n = pair, 4
			}
		}
		switch {
		case c == 0:
			return r.errNUL()
		case !utf8.ValidRune(c):
			return r.errInvalid(fmt.Sprintf("code unit 0x%04X", uint32(c)))
		}
		r.out, rest = utf8.AppendRune(r.out, c), rest[n:]
	}
	r.consume(len(r.in) - len(rest))
	// Tools that know nothing of UTF-16 append a one-byte newline.
	if r.srcErr == io.EOF && len(r.in) > 0 && string(r.in) != "\n" {
		return r.errInvalid("the text ends in the middle of a character")
	}
	return nil
}

// countLines adds the line endings of r.out to r.lines, and empties r.out.
func (r *Reader) countLines() {
	r.lines = r.line() - 1
	if len(r.out) > 0 {
		r.afterCR = r.out[len(r.out)-1] == '\r'
	}
	r.out, r.sent = r.out[:0], 0
}

// line returns the number of the line at the end of r.out. Lines end with LF, CR LF or CR.
func (r *Reader) line() int {
	n := r.lines + 1 + bytes.Count(r.out, []byte("\n"))
	if returns := bytes.Count(r.out, []byte("\r")); returns > 0 {
		n += returns - bytes.Count(r.out, []byte("\r\n"))
	}
	if r.afterCR && bytes.HasPrefix(r.out, []byte("\n")) {
		n--
	}
	return n
}

func (r *Reader) errNUL() error {
	return fmt.Errorf("line %d: %w but binary data (it contains a NUL byte); save it as UTF-8 text", r.line(), ErrBinary)
}

func (r *Reader) errInvalid(cause string) error {
	return fmt.Errorf("line %d: %w %s (%s); encode the text as UTF-8", r.line(), ErrInvalid, r.enc.name, cause)
}

func isText(b []byte) bool { return utf8.Valid(b) && bytes.IndexByte(b, 0) < 0 }

// hasUTF8 reports whether a line contains an accented letter, punctuation mark or emoji in UTF-8.
// Such a line is damaged UTF-8, and reading it as Windows-1252 would garble it. Other valid
// sequences prove nothing: "ß“" in Windows-1252 is one.
func hasUTF8(line []byte) bool {
	for i, b := range line {
		if b == 0xc2 || b == 0xc3 || b == 0xe2 || b == 0xf0 {
			if _, size := utf8.DecodeRune(line[i:]); size > 1 {
				return true
			}
		}
	}
	return false
}

// firstInvalid returns the first byte that is not UTF-8. The line must have one.
func firstInvalid(line []byte) byte {
	for {
		c, size := utf8.DecodeRune(line)
		if c == utf8.RuneError && size <= 1 {
			return line[0]
		}
		line = line[size:]
	}
}
