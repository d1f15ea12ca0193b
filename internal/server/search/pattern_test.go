package search

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"

	"raftbank/internal/serverapi"
)

// spells reports whether the word one equals the words in others joined together, as "abcd" equals
// "ab cd". A joined word has at most 40 characters, and needs at least 6 if it joins digits.
func spells(one string, others []string) bool {
	if one != strings.Join(others, "") {
		return false
	}
	betweenDigits := regexpDigitGap.MatchString(strings.Join(others, " "))
	return len(others) == 1 || len(one) <= 40 && (len(one) >= 6 || !betweenDigits)
}

var regexpDigitGap = regexp.MustCompile(`\d \d`)

// sameWords reports whether two lists of words differ only in that some words of either list are
// spelled by several of the other.
func sameWords(a, b []string) bool {
	if len(a) == 0 || len(b) == 0 {
		return len(a) == len(b)
	}
	for n := 1; n <= max(len(a), len(b)); n++ {
		if n <= len(b) && spells(a[0], b[:n]) && sameWords(a[1:], b[n:]) || n <= len(a) && spells(b[0], a[:n]) && sameWords(a[n:], b[1:]) {
			return true
		}
	}
	return false
}

func plainWords(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" -.", r) })
}

// referenceMatch is the documented rule for lower-case ASCII. It tries every way to divide a query at
// its spaces, and looks for each part in every run of words of each text.
func referenceMatch(typed []string, texts [][]string) bool {
	for n := 1; n <= len(typed); n++ {
		part := plainWords(strings.Join(typed[:n], " "))
		for _, text := range texts {
			for i := range text {
				for j := i + 1; j <= len(text); j++ {
					if sameWords(part, text[i:j]) && referenceMatch(typed[n:], texts) {
						return true
					}
				}
			}
		}
	}
	return len(typed) == 0
}

// TestSearchAgreesWithTheMatchingRule searches for pieces of the stored texts, with other separators
// and in other orders. The alphabet is small, so that many texts nearly match.
func TestSearchAgreesWithTheMatchingRule(t *testing.T) {
	b, random := newTestBank(t), rand.New(rand.NewPCG(3, 4))
	separate := func(letters string, oneIn int) string {
		text := letters[:1]
		for _, r := range letters[1:] {
			if random.IntN(oneIn) == 0 {
				text += []string{" ", "-", ".", ". "}[random.IntN(4)]
			}
			text += string(r)
		}
		return text
	}
	randomText := func() string {
		letters := make([]byte, 2+random.IntN(12))
		for i := range letters {
			letters[i] = "ab1122"[random.IntN(6)]
		}
		return separate(string(letters), 2+random.IntN(5))
	}

	// Store random texts, in two spans, on disk and in memory.
	var rows []uint64
	var texts [][][]string
	for i := range 90 {
		reference, value := randomText(), randomText()
		rows = append(rows, b.pay(fmt.Sprintf(`{"reference":%q,"metadata":{"k":%q}}`, reference, value), leg{mia, books, 1}))
		texts = append(texts, [][]string{plainWords(reference), plainWords(value)})
		switch i {
		case 20:
			b.skip(spanRows)
		case 40, 60:
			b.flush()
		}
	}

	// Each query has a few words of one text, and must find what referenceMatch finds.
	matched := 0
	const queries = 300
	for range queries {
		source := slices.Concat(oneOf(random, texts)...)
		start := random.IntN(len(source))
		source = source[start:min(len(source), start+1+random.IntN(4))]
		if random.IntN(4) == 0 {
			slices.Reverse(source)
		}
		query := strings.Join(source, oneOf(random, []string{"", "-", " "}))
		if random.IntN(2) == 0 {
			query = separate(strings.Join(source, ""), 4)
		}
		var want []uint64
		for i := range slices.Backward(rows) {
			if referenceMatch(strings.Fields(query), texts[i]) {
				want = append(want, rows[i])
			}
		}
		b.expect(serverapi.SearchQuery{Text: query}, want...)
		matched += min(1, len(want))
	}

	// The test needs many queries that match something, and many that do not.
	require.GreaterOrEqual(t, matched, queries/3)
	require.LessOrEqual(t, matched, queries*9/10)
}

func oneOf[T any](random *rand.Rand, all []T) T { return all[random.IntN(len(all))] }

func TestWordsBeyondTheLookupLimitAreChecked(t *testing.T) {
	b := newTestBank(t)
	long := strings.Repeat("abcdefghij0123456789klmnopqrst0123456789 ", 3)
	row := b.pay(long+"last", leg{mia, books, 1})
	b.pay(long+"other", leg{mia, books, 1})
	b.expect(serverapi.SearchQuery{Text: long + "last"}, row)
}

func TestAWordWithOtherSeparatorsIsFoundWithoutReadingOtherRows(t *testing.T) {
	b := newTestBank(t)
	var rows []uint64
	for i := range 2000 {
		rows = append(rows, b.pay(fmt.Sprintf("INV-%06d", i), leg{mia, books, 1}))
	}
	b.catchUp()
	b.history.reads = 0
	b.expect(serverapi.SearchQuery{Text: "INV000123"}, rows[123])
	require.LessOrEqual(t, b.history.reads, 10)
}

// Indexing costs every replica time for every payment, so spellings must not add postings.
func TestEachWordIsPostedOnce(t *testing.T) {
	b := newTestBank(t)
	b.pay("", leg{mia, noah, 1})
	b.catchUp()
	postings := func() (n int) {
		b.index.open.postQueued()
		for list, r := range b.index.open.lists {
			for range r.postings(listID(list).tagged()) {
				n++
			}
		}
		return n
	}
	before := postings()
	b.pay(`{"id":"order-k3x9f2a1-17:1","reference":"DE89 3704 0044"}`, leg{mia, noah, 1})
	b.catchUp()
	got := postings() - before
	require.Equal(t, 2+7, got, "one posting for each of 2 accounts and 7 words")
}

func TestAnIndexOfAnotherUnicodeVersionIsRebuilt(t *testing.T) {
	b := newTestBank(t)
	b.catchUp()
	b.index.db.header = bytes.Replace(b.index.db.header, []byte(unicode.Version), []byte("99.0.0"), 1)
	b.pay("4711", leg{mia, books, 1})
	b.flush()
	b.index.Close()
	db, err := openDatabase(&b.options, func(error) {})
	require.NoError(t, err)
	defer db.pebble.Close()
	_, err = db.progress()
	require.ErrorIs(t, err, errOtherHistory, "opening the index")
}
