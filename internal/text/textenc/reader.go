package textenc

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const mark = "\ufeff"

// ErrInvalid reports input that is not text in a supported encoding. It is wrapped in an error that
// gives the line and the cause.
var ErrInvalid = errors.New("invalid")

// ErrNotUTF8 is the ErrInvalid for bytes that may be text in another encoding.
var ErrNotUTF8 = fmt.Errorf("%w UTF-8", ErrInvalid)

// NewReader decodes a stream in constant memory. It returns each line as soon as the line has
// arrived, so it can read from a pipe that waits for answers. If the input is invalid, it returns
// the text before the error first, which may end in the middle of a line.
// Errors: ErrInvalid, and those of the source, unwrapped.
func NewReader(src io.Reader) io.Reader {
	d := &decoder{Transformer: unicode.BOMOverride(transform.Nop)}
	return transform.NewReader(src, transform.Chain(d, &checker{decoder: d}))
}

// Decode is [NewReader] for a text in memory. The result may share memory with data.
func Decode(data []byte) ([]byte, error) {
	if utf8.Valid(data) && bytes.IndexByte(data, 0) < 0 {
		return bytes.TrimPrefix(data, []byte(mark)), nil
	}
	return io.ReadAll(NewReader(bytes.NewReader(data)))
}

// beforeComment matches a line of TOML up to a # that is in no string.
var beforeComment = regexp.MustCompile(`^("([^"\\]|\\.)*"|'[^']*'|[^#])*`)

// DecodeTOML is [Decode], but accepts invalid UTF-8 in comments. A server must still start with a
// stored file whose comments were saved in another encoding.
func DecodeTOML(data []byte) ([]byte, error) {
	if isUTF16(data) {
		return Decode(data)
	}
	var text []byte
	for line := range bytes.Lines(data) {
		settings := beforeComment.Find(line)
		text = append(text, settings...)
		text = append(text, bytes.ToValidUTF8(line[len(settings):], []byte("?"))...)
	}
	return Decode(text)
}

// HasMark reports whether a text begins with a byte-order mark. head needs its first three bytes.
func HasMark(head []byte) bool { return isUTF16(head) || bytes.HasPrefix(head, []byte(mark)) }

func isUTF16(head []byte) bool {
	return bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff"))
}

// decoder is unicode.BOMOverride, which does not report the encoding that it has found.
type decoder struct {
	transform.Transformer
	begun, utf16 bool
}

func (d *decoder) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	if !d.begun && len(src) > 0 {
		d.utf16 = isUTF16(src)
		// BOMOverride waits for three bytes before the end, but a first line may be shorter.
		atEOF = atEOF || src[0] < utf8.RuneSelf
	}
	nDst, nSrc, err = d.Transformer.Transform(dst, src, atEOF)
	d.begun = d.begun || nSrc > 0
	return nDst, nSrc, err
}

// checker copies a decoder's output up to the first invalid character. The decoder reports none:
// it copies UTF-8 unchecked, also after a mark, and replaces invalid UTF-16 with U+FFFD.
type checker struct {
	transform.NopResetter
	decoder *decoder
	endings int  // the line endings so far: LF, CR LF or CR
	afterCR bool // the text so far ends with CR
}

func (c *checker) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	n, _, err := encoding.UTF8Validator.Transform(dst, src, atEOF)
	var cause error
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		cause = fmt.Errorf("%w (byte 0x%02X)", ErrNotUTF8, src[n])
	}
	if before, _, found := bytes.Cut(src[:n], []byte("\ufffd")); found && c.decoder.utf16 {
		n = len(before)
		cause = fmt.Errorf("%w UTF-16 (half a character, or U+FFFD)", ErrInvalid)
	}
	if before, _, found := bytes.Cut(src[:n], []byte{0}); found {
		n = len(before)
		cause = fmt.Errorf("%w text (a NUL byte, as in binary data, UTF-32, or UTF-16 without a byte-order mark)", ErrInvalid)
	}
	c.count(src[:n])
	if cause != nil {
		err = fmt.Errorf("line %d: %w; save the text as UTF-8", c.endings+1, cause)
	}
	return n, n, err
}

func (c *checker) count(text []byte) {
	if len(text) == 0 {
		return
	}
	c.endings += bytes.Count(text, []byte("\n")) + bytes.Count(text, []byte("\r")) - bytes.Count(text, []byte("\r\n"))
	if c.afterCR && text[0] == '\n' {
		c.endings--
	}
	c.afterCR = text[len(text)-1] == '\r'
}
