package search

import (
	"bytes"
	"maps"
	"slices"
	"unicode/utf8"

	"raftbank/internal/serverapi"
)

// MetadataFilter implements view.SearchIndex. The metadata of accounts is not indexed, so the
// filter does not use the database, and works during a rebuild.
func (*Index) MetadataFilter(q *serverapi.AccountSearch) func(stored []byte) bool {
	text := newPattern(q.Text)
	screen := newScreen(q.Metadata, text)
	return func(stored []byte) bool {
		if screen.rulesOut(stored) {
			return false
		}
		metadata := serverapi.ParseMetadata(string(stored)).Map()
		for key, want := range q.Metadata {
			if value, ok := metadata[key]; !ok || value != want {
				return false
			}
		}
		return metadata != nil && (text == nil || text.matches(slices.Collect(maps.Values(metadata))...))
	}
}

// screen rules out most accounts by their stored metadata, which costs much less than decoding it.
type screen struct {
	values [][]byte // of the query's pairs
	// groups has the asciiLetters of each group of words that was typed without a space.
	groups  [][]byte
	folded  map[rune][]byte // the asciiLetters to which characters outside ASCII fold
	letters []byte          // scratch space of lettersOf
}

func newScreen(pairs map[string]string, text *pattern) *screen {
	s := &screen{folded: map[rune][]byte{}}
	for _, value := range pairs {
		s.values = append(s.values, []byte(value))
	}
	for start, end := 0, 1; text != nil && end <= len(text.letters); end++ {
		if text.spaced[end] {
			s.groups = append(s.groups, asciiLetters(text.letters[start:end]))
			start = end
		}
	}
	return s
}

// rulesOut reports whether a stored text cannot match. Decoding changes only escapes and invalid
// UTF-8. In a text without them, each value is a substring, and so are its letters.
func (s *screen) rulesOut(stored []byte) bool {
	if bytes.IndexByte(stored, '\\') >= 0 || !utf8.Valid(stored) {
		return false
	}
	return lacksAny(stored, s.values) || len(s.groups) > 0 && lacksAny(s.lettersOf(stored), s.groups)
}

func lacksAny(text []byte, wanted [][]byte) bool {
	return slices.ContainsFunc(wanted, func(w []byte) bool { return !bytes.Contains(text, w) })
}

// lettersOf returns asciiLetters(fold(text)), which is valid until the next call. It can fold each
// character on its own, because neighbors affect only marks and letters outside ASCII.
func (s *screen) lettersOf(text []byte) []byte {
	letters := s.letters[:0]
	for _, r := range string(text) {
		if r >= utf8.RuneSelf {
			if s.folded[r] == nil {
				s.folded[r] = asciiLetters(fold(string(r)))
			}
			letters = append(letters, s.folded[r]...)
		} else if c := foldedASCII[r]; c != 0 {
			letters = append(letters, c)
		}
	}
	s.letters = letters
	return letters
}

// asciiLetters returns the ASCII letters and digits of a folded text.
func asciiLetters(folded string) []byte {
	return slices.DeleteFunc([]byte(folded), func(c byte) bool { return foldedASCII[c] == 0 })
}
