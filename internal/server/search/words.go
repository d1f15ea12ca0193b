package search

import (
	"iter"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// word is a run of letters and digits in folded form, or one symbol such as an emoji.
type word struct {
	text string
	// unspaced is set for scripts that do not separate words, such as Chinese. The run is then a
	// phrase, and any part of it matches.
	unspaced bool
}

// words splits a text into words. Changing its result requires a new formatVersion.
func words(text string) iter.Seq[word] {
	return func(yield func(word) bool) {
		folded, start, current := fold(text), 0, separator
		for i, r := range folded {
			class := classOf(r)
			if class == mark {
				continue // it belongs to the preceding character
			}
			if class == current && class != symbol {
				continue
			}
			if current != separator && !yield(word{folded[start:i], current == unspacedLetter}) {
				return
			}
			start, current = i, class
		}
		if current != separator {
			yield(word{folded[start:], current == unspacedLetter})
		}
	}
}

type runeClass uint8

const (
	separator runeClass = iota
	letter              // or digit
	unspacedLetter
	symbol
	mark
)

// unspacedScripts includes Hangul, because Korean attaches particles to its words.
var unspacedScripts = []*unicode.RangeTable{
	unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar,
}

func classOf(r rune) runeClass {
	switch {
	case 'a' <= r && r <= 'z', '0' <= r && r <= '9':
		return letter
	case r < utf8.RuneSelf:
		return separator
	case unicode.IsMark(r):
		return mark
	case unicode.IsLetter(r) && (r == 'ー' || unicode.In(r, unspacedScripts...)): // ー has no script
		return unspacedLetter
	case unicode.IsLetter(r) || unicode.IsNumber(r):
		return letter
	case unicode.Is(unicode.So, r):
		return symbol
	}
	return separator
}

// plainLetters replaces the letters that people type without their stroke or ligature, but that
// Unicode does not decompose.
var plainLetters = strings.NewReplacer("ø", "o", "ł", "l", "đ", "d", "ð", "d", "ħ", "h", "ı", "i", "æ", "ae", "œ", "oe", "þ", "th")

// fold removes the differences of case, accents, width and Unicode normal form.
func fold(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return strings.ToLower(text)
	}
	var spaced strings.Builder
	for _, r := range text {
		if unicode.Is(unicode.So, r) { // № decomposes into letters, which must not join the next word
			spaced.WriteString(" " + string(r) + " ")
		} else {
			spaced.WriteRune(r)
		}
	}
	var base rune
	bare := strings.Map(func(r rune) rune {
		switch {
		case r == '\u200b': // a space without width
			return ' '
		case unicode.In(r, unicode.Cf, unicode.Variation_Selector):
			return -1
		case !unicode.IsMark(r):
			base = r
		case base < '\u0900': // from Devanagari on, marks are part of the spelling
			return -1
		}
		return r
	}, cases.Fold().String(norm.NFKD.String(spaced.String())))
	return norm.NFC.String(plainLetters.Replace(bare))
}

// grams returns the substrings of n characters of a text.
func grams(text string, n int) iter.Seq[string] {
	return func(yield func(string) bool) {
		for start := range text {
			end := start
			for range n {
				_, size := utf8.DecodeRuneInString(text[end:])
				if size == 0 {
					return
				}
				end += size
			}
			if !yield(text[start:end]) {
				return
			}
		}
	}
}

// appendIndexed appends the hashes under which a text is indexed.
func appendIndexed(hashes []uint64, text string) []uint64 {
	for w := range words(text) {
		if !w.unspaced {
			hashes = append(hashes, hashWord(w.text))
			continue
		}
		for n := 1; n <= 2; n++ {
			for gram := range grams(w.text, n) {
				hashes = append(hashes, hashWord(gram))
			}
		}
	}
	return hashes
}

// appendRequired appends the hashes that every text with the word is indexed under.
func (w word) appendRequired(hashes []uint64) []uint64 {
	if !w.unspaced || utf8.RuneCountInString(w.text) == 1 {
		return append(hashes, hashWord(w.text))
	}
	for gram := range grams(w.text, 2) {
		hashes = append(hashes, hashWord(gram))
	}
	return hashes
}

// containsAll reports whether every wanted word is in one of the texts.
func containsAll(wanted []word, texts ...string) bool {
	if len(wanted) == 0 {
		return true
	}
	missing := append([]word(nil), wanted...)
	for _, text := range texts {
		for w := range words(text) {
			kept := missing[:0]
			for _, m := range missing {
				if m != w && !(m.unspaced && strings.Contains(w.text, m.text)) {
					kept = append(kept, m)
				}
			}
			missing = kept
		}
	}
	return len(missing) == 0
}
