package search

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// People write the same thing with and without separators: O'Brien and OBrien, or an IBAN in groups
// of four. One word of a search therefore also matches adjacent words of a text that spell it, and
// vice versa. These constants limit the length, in characters, of the unseparated word.
const (
	// maxSpelled bounds the work of a search. An IBAN has up to 34 characters.
	maxSpelled = 40
	// minSpelledNumber is the minimum length if a separator is between two digits, since 47.11 must
	// not match 4711.
	minSpelledNumber = 6
)

// pattern holds the words of a search. Words that were typed without a space between them, such as
// the four of mia.berg@example.com, must be adjacent and in that order in one text. Other words may
// occur in any order.
type pattern struct {
	letters string // the words of the class letter, without any separator
	// ends[i] has each j, in ascending order, for which letters[i:j] may be one word of a text.
	ends [][]int
	// spaced[i] is set if a space was typed before letters[i], and at both ends.
	spaced []bool
	others []word // symbols and phrases, each of which matches on its own
}

// newPattern returns the pattern of a search text, or nil if that is empty.
func newPattern(text string) *pattern {
	if text == "" {
		return nil
	}
	p, previous := &pattern{}, space
	var letters []byte
	var bounds []int // the offsets in letters at which the typed words begin
	for w := range words(text) {
		if w.class == letter {
			bounds, letters = append(bounds, len(letters)), append(letters, w.text...)
			p.spaced = append(append(p.spaced, !w.attached || previous != letter), make([]bool, len(w.text)-1)...)
		} else {
			p.others = append(p.others, w)
		}
		previous = w.class
	}
	bounds = append(bounds, len(letters))
	p.letters = string(letters)
	p.spaced = append(p.spaced, true)
	p.ends = make([][]int, len(letters))
	for i := range len(bounds) - 1 {
		p.addSplits(bounds[i], bounds[i+1])
		p.addJoins(bounds[i:])
	}
	return p
}

// addSplits records in p.ends that a text may have the typed word letters[start:end] either whole
// or divided into several words.
func (p *pattern) addSplits(start, end int) {
	cuts, length := []int{start}, utf8.RuneCountInString(p.letters[start:end])
	for at := start + 1; at < end; at++ {
		if utf8.RuneStart(p.letters[at]) && p.mayDiffer(at, length) {
			cuts = append(cuts, at)
		}
	}
	cuts = append(cuts, end)
	for i, at := range cuts[:len(cuts)-1] {
		p.ends[at] = slices.Clip(cuts[i+1:])
	}
}

// addJoins records in p.ends that a text may join the typed word at bounds[0] and the words that
// follow it into one word.
func (p *pattern) addJoins(bounds []int) {
	start := bounds[0]
	for last := 2; last < min(len(bounds), maxSpelled+1); last++ {
		length := utf8.RuneCountInString(p.letters[start:bounds[last]])
		if !slices.ContainsFunc(bounds[1:last], func(at int) bool { return !p.mayDiffer(at, length) }) {
			p.ends[start] = append(p.ends[start], bounds[last])
		}
	}
}

// mayDiffer reports whether the search and a text may disagree on a separator before letters[at].
// length is that of the unseparated word, in characters.
func (p *pattern) mayDiffer(at, length int) bool {
	isDigit := func(c byte) bool { return '0' <= c && c <= '9' }
	return length <= maxSpelled && (length >= minSpelledNumber || !isDigit(p.letters[at-1]) || !isDigit(p.letters[at]))
}

// wordless reports whether the search text has only separators. No text matches it.
func (p *pattern) wordless() bool { return p.letters == "" && len(p.others) == 0 }

// matches reports whether the texts, taken together, have all words of the pattern.
func (p *pattern) matches(texts ...string) bool {
	var all []word
	for _, text := range texts {
		all = append(slices.AppendSeq(all, words(text)), word{}) // the empty word separates the texts
	}
	for _, wanted := range p.others {
		if !slices.ContainsFunc(all, func(w word) bool {
			return w.text == wanted.text || wanted.class == unspacedLetter && strings.Contains(w.text, wanted.text)
		}) {
			return false
		}
	}
	found := make([]bool, len(p.letters)+1) // found[i]: the texts have all of letters[:i]
	found[0] = true
	for start := range len(p.letters) {
		for first := 0; found[start] && first < len(all); first++ {
			for at, next := start, first; p.continuesWith(at, all[next].text); next++ {
				at += len(all[next].text)
				found[at] = found[at] || p.spaced[at]
			}
		}
	}
	return found[len(p.letters)] && !p.wordless()
}

// continuesWith reports whether a word of a text matches the letters from a position on.
func (p *pattern) continuesWith(at int, text string) bool {
	return text != "" && strings.HasPrefix(p.letters[at:], text) && slices.Contains(p.ends[at], at+len(text))
}
