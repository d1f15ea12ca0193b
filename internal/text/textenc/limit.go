package textenc

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
)

// ErrTooLong reports a file or a line that exceeds its limit. Limits count decoded bytes.
var ErrTooLong = errors.New("too long")

// ReadFile reads a whole file with [Decode]. It stops reading at the limit, so the file may be a
// pipe or a device. Errors: ErrTooLong, ErrInvalid, *fs.PathError; all name the file.
func ReadFile(path string, maxBytes int) ([]byte, error) { return readFile(path, maxBytes, Decode) }

// ReadTOML is [ReadFile] with [DecodeTOML].
func ReadTOML(path string, maxBytes int) ([]byte, error) { return readFile(path, maxBytes, DecodeTOML) }

func readFile(path string, maxBytes int, decode func([]byte) ([]byte, error)) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	maxRawBytes := 2*maxBytes + len(mark) // UTF-16 is at most twice as long
	data, err := io.ReadAll(io.LimitReader(f, int64(maxRawBytes)+1))
	if err != nil {
		return nil, err
	}
	text, err := decode(data)
	switch {
	case len(data) > maxRawBytes, len(text) > maxBytes:
		return nil, fmt.Errorf("%s is %w: the limit is %d bytes", path, ErrTooLong, maxBytes)
	case err != nil:
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// Lines reads decoded text line by line. Lines end with LF, CR LF or CR.
type Lines struct {
	src      *bufio.Reader
	maxBytes int
	number   int  // of the line that was returned last
	afterCR  bool // that line ended with CR, so an LF that follows belongs to it
}

// NewLines returns a Lines that decodes src as [NewReader] does. maxBytes limits one line.
func NewLines(src io.Reader, maxBytes int) *Lines {
	return &Lines{src: bufio.NewReader(NewReader(src)), maxBytes: maxBytes}
}

// Next returns the next line without its ending, and without the byte-order mark that concatenated
// files have inside. It never returns a line that an error has cut short.
// Errors: io.EOF, ErrTooLong, and those of [NewReader]. Do not call it again after an error.
func (l *Lines) Next() (string, error) {
	var line []byte
	l.number++
	for {
		b, err := l.src.ReadByte()
		skip := l.afterCR && b == '\n'
		l.afterCR = b == '\r'
		switch {
		case skip:
		case b == '\n', b == '\r', err == io.EOF && len(line) > 0:
			return string(bytes.TrimPrefix(line, []byte(mark))), nil
		case err != nil:
			return "", err
		case len(line) == l.maxBytes:
			return "", fmt.Errorf("line %d is %w: the limit is %d bytes", l.number, ErrTooLong, l.maxBytes)
		default:
			line = append(line, b)
		}
	}
}
