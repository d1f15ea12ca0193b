package requestlog

import (
	"bytes"
	"cmp"
	"io"
	"time"
)

// sink collects the lines for one destination, and counts those that it loses.
type sink struct {
	to   io.Writer
	text []byte // lines that are not written yet
	lost int    // lines that the destination does not account for yet
	err  error  // the first failure since markGap
	torn bool   // the destination ends in the middle of a line
}

func (s *sink) add(e *Entry) {
	s.text = e.appendTo(s.text)
	if len(s.text) >= writeBytes {
		s.flush()
	}
}

func (s *sink) flush() {
	if len(s.text) == 0 {
		return
	}
	if written, err := s.send(s.text); err != nil {
		s.lost += bytes.Count(s.text, []byte{'\n'}) - written
		s.err = cmp.Or(s.err, err)
	}
	s.text = s.text[:0]
}

// markGap writes the number of lines that were lost.
func (s *sink) markGap() {
	s.err = nil
	gap := Entry{Time: time.Now(), Operation: "lines_lost", Items: s.lost}
	if written, _ := s.send(gap.appendTo(nil)); written == 1 {
		s.lost = 0
	}
}

// send writes lines, and returns how many of them are complete.
func (s *sink) send(lines []byte) (written int, err error) {
	if s.torn {
		if _, err := s.to.Write([]byte{'\n'}); err != nil {
			return 0, err
		}
	}
	n, err := s.to.Write(lines)
	s.torn = n > 0 && lines[n-1] != '\n'
	return bytes.Count(lines[:n], []byte{'\n'}), err
}

func (s *sink) close() {
	if f, ok := s.to.(*File); ok {
		f.close()
	}
}
