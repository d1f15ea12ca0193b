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
	text  string
	class runeClass
	// attached is set if only punctuation is between this word and the previous one.
	attached bool
}

// unicodeVersion names the Unicode tables on which the function words depends. They come with the
// compiler and with golang.org/x/text, so they can change although this package does not.
const unicodeVersion = "Unicode " + unicode.Version + "/" + norm.Version + "/" + cases.UnicodeVersion

// words splits a text into words. Changing its result requires a new formatVersion.
func words(text string) iter.Seq[word] {
	return func(yield func(word) bool) {
		folded := fold(text)
		start := 0
		current := space
		attached := false
		for i, r := range folded {
			class := classOf(r)
			if class == mark {
				continue // it belongs to the preceding character
			}
			if class == current && class != symbol {
				continue
			}
			if current >= letter {
				if !yield(word{folded[start:i], current, attached}) {
					return
				}
				attached = true
			}
			start = i
			current = class
			attached = attached && class != space
		}
		if current >= letter {
			yield(word{folded[start:], current, attached})
		}
	}
}

type runeClass uint8

const (
	mark runeClass = iota
	space
	punctuation
	letter // a letter or a digit; this class and those below form words
	// unspacedLetter belongs to a script that does not separate words, such as Chinese. A run of
	// them is a phrase, and any part of it matches.
	unspacedLetter
	symbol
)

// unspacedScripts includes Hangul, because Korean attaches particles to its words.
var unspacedScripts = []*unicode.RangeTable{
	unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar,
}

func classOf(r rune) runeClass {
	switch {
	case 'a' <= r && r <= 'z', '0' <= r && r <= '9':
		return letter
	case unicode.IsSpace(r):
		return space
	case r < utf8.RuneSelf, r == 'ʼ', r == 'ʻ': // Unicode counts these apostrophes as letters
		return punctuation
	case unicode.IsMark(r):
		return mark
	case unicode.IsLetter(r) && (r == 'ー' || unicode.In(r, unspacedScripts...)): // ー has no script
		return unspacedLetter
	case unicode.IsLetter(r) || unicode.IsNumber(r):
		return letter
	case unicode.Is(unicode.So, r):
		return symbol
	}
	return punctuation
}

// plainLetters replaces the letters that people type without their stroke or ligature, but that
// Unicode does not decompose, and the Persian forms of the Arabic letters yeh and kaf.
var plainLetters = strings.NewReplacer("ø", "o", "ł", "l", "đ", "d", "ð", "d", "ħ", "h", "ı", "i", "æ", "ae", "œ", "oe", "þ", "th",
	"\u06cc", "\u064a", "\u06a9", "\u0643")

// tatweel stretches an Arabic word, and is no part of its spelling.
const tatweel = '\u0640'

// fold removes the differences of case, accents, width, the script of digits and Unicode normal
// form.
func fold(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return strings.ToLower(text)
	}
	var spaced strings.Builder
	for _, r := range text {
		switch { // № and º decompose into letters, which must not join the next word
		case unicode.Is(unicode.So, r):
			spaced.WriteString("-" + string(r) + "-")
		case r == 'º' || r == 'ª':
			spaced.WriteString(string(r) + "-")
		default:
			spaced.WriteRune(r)
		}
	}
	var base rune
	bare := strings.Map(func(r rune) rune {
		switch {
		case r == '\u200b': // a space without width
			return ' '
		case r == tatweel || unicode.In(r, unicode.Cf, unicode.Variation_Selector):
			return -1
		case unicode.IsDigit(r):
			base = asciiDigit(r)
			return base
		case !unicode.IsMark(r):
			base = r
		case base < '\u0900': // drop accents; in Devanagari and later scripts, marks are part of the spelling
			return -1
		}
		return r
	}, cases.Fold().String(norm.NFKD.String(spaced.String())))
	return norm.NFC.String(plainLetters.Replace(bare))
}

// asciiDigit converts a decimal digit of any script. Unicode encodes them in runs from 0 to 9.
func asciiDigit(r rune) rune {
	first := r
	for unicode.IsDigit(first - 1) {
		first--
	}
	return '0' + (r-first)%10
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

// appendIndexed appends the hashes under which a text is indexed. Every replica does this for every
// payment, so ASCII text takes a single-pass path that is several times as fast as
// appendWordHashes.
func appendIndexed(hashes []uint64, text []byte) []uint64 {
	before := len(hashes)
	for i := 0; i < len(text); i++ {
		hash, start := uint64(fnvBasis), i
		for ; i < len(text) && foldedASCII[text[i]] != 0; i++ {
			hash = (hash ^ uint64(foldedASCII[text[i]])) * fnvPrime
		}
		if i < len(text) && text[i] >= utf8.RuneSelf {
			return appendWordHashes(hashes[:before], string(text))
		}
		if i > start {
			hashes = append(hashes, hash)
		}
	}
	return hashes
}

// foldedASCII has the folded form of each ASCII letter and digit, and 0 for any other byte.
var foldedASCII = func() (folded [256]byte) {
	for c := range rune(utf8.RuneSelf) {
		if lower := unicode.ToLower(c); classOf(lower) == letter {
			folded[c] = byte(lower)
		}
	}
	return folded
}()

// appendWordHashes is appendIndexed for any text.
func appendWordHashes(hashes []uint64, text string) []uint64 {
	for w := range words(text) {
		if w.class != unspacedLetter {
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

// appendRequired appends the hashes under which every text that contains w is indexed.
func (w word) appendRequired(hashes []uint64) []uint64 {
	if w.class != unspacedLetter || utf8.RuneCountInString(w.text) == 1 {
		return append(hashes, hashWord(w.text))
	}
	for gram := range grams(w.text, 2) {
		hashes = append(hashes, hashWord(gram))
	}
	return hashes
}
