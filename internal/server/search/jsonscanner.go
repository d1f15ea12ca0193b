package search

import (
	"bytes"
	"encoding/json/jsontext"
	"unicode/utf8"
)

// jsonScanner reads JSON objects of strings without allocating. Every replica parses every note,
// and a general decoder would be a third of the index's cost. So the scanner reads punctuation and
// plain ASCII strings itself, and leaves all other values to package jsontext.
type jsonScanner struct {
	input    []byte
	offset   int    // of the next byte to read
	unquoted []byte // the strings that the library has decoded since reset
	rest     bytes.Buffer
	decoder  jsontext.Decoder // reads rest
}

func (s *jsonScanner) reset(input []byte) {
	s.input = input
	s.offset = 0
	s.unquoted = s.unquoted[:0]
}

func (s *jsonScanner) atEnd() bool { return s.offset == len(s.input) }

// accept skips white space, and then reads the next byte if it is c.
func (s *jsonScanner) accept(c byte) bool {
	for ; s.offset < len(s.input); s.offset++ {
		switch s.input[s.offset] {
		case c:
			s.offset++
			return true
		case ' ', '\t', '\n', '\r':
		default:
			return false
		}
	}
	return false
}

// object reads an object, and calls member to read the value of each name.
func (s *jsonScanner) object(member func(name []byte) bool) bool {
	if !s.accept('{') {
		return false
	}
	if s.accept('}') {
		return true
	}
	for {
		name, ok := s.text()
		if !ok || !s.accept(':') || !member(name) {
			return false
		}
		if !s.accept(',') {
			return s.accept('}')
		}
	}
}

// text reads a string. Its content is valid until reset.
func (s *jsonScanner) text() (content []byte, ok bool) {
	if !s.accept('"') {
		return nil, false
	}
	rest := s.input[s.offset:]
	for i, c := range rest {
		if plainInString[c] {
			continue
		}
		if c != '"' {
			break
		}
		s.offset += i + 1
		return rest[:i], true
	}
	s.offset-- // back to the opening quote
	start := s.offset
	if !s.skipValue() {
		return nil, false
	}
	before := len(s.unquoted)
	// The only possible error is invalid UTF-8, which is replaced as package client replaces it.
	s.unquoted, _ = jsontext.AppendUnquote(s.unquoted, s.input[start:s.offset])
	return s.unquoted[before:], true
}

// plainInString is true for the ASCII characters that a JSON string can contain without an escape.
var plainInString = func() (plain [256]bool) {
	for c := ' '; c < utf8.RuneSelf; c++ {
		plain[c] = c != '"' && c != '\\'
	}
	return plain
}()

// skipValue reads a value of any type.
func (s *jsonScanner) skipValue() bool {
	s.rest.Reset()
	s.rest.Write(s.input[s.offset:])
	s.decoder.Reset(&s.rest, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	err := s.decoder.SkipValue()
	s.offset += int(s.decoder.InputOffset())
	return err == nil
}
