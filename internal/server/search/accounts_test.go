package search

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/serverapi"
)

// matchesDecoded is the reference for MetadataFilter. It decodes every text.
func matchesDecoded(q *serverapi.AccountSearch, stored string) bool {
	metadata := serverapi.ParseMetadata(stored)
	if metadata == nil {
		return false
	}
	for key, want := range q.Metadata {
		if value, ok := (*metadata)[key]; !ok || value != want {
			return false
		}
	}
	return q.Text == "" || newPattern(q.Text).matches(slices.Collect(maps.Values(*metadata))...)
}

// checkFilter compares the filter with the reference, and returns whether the text matches.
func checkFilter(t *testing.T, q serverapi.AccountSearch, stored string) bool {
	t.Helper()
	want := matchesDecoded(&q, stored)
	require.Equal(t, want, new(Index).MetadataFilter(&q)([]byte(stored)), "%+q in %+q", q, stored)
	return want
}

func FuzzMetadataFilterEqualsDecoding(f *testing.F) {
	f.Add(`{"email":"mia.berg@example.com"}`, "MiaBerg@example.com", "email", "mia.berg@example.com")
	f.Add(`{"e\u006dail":"m\u0069a\/b"}`, "mia", "email", "mia/b")
	f.Add(`{"name":"Søren Müller №5","n":"٤٧"}`, "47 muller soren no", "name", "Søren Müller №5")
	f.Add("{\"a\":\"x\xffy\"}", "x y", "a", "x\ufffdy")
	f.Add(`{"a":null}`, "", "a", "")
	f.Add("not JSON", "json", "text", "not JSON")
	f.Fuzz(func(t *testing.T, stored, words, key, value string) {
		if max(len(stored), len(words)) > serverapi.MaxSearchText {
			return // longer patterns are refused, and slow to match
		}
		checkFilter(t, serverapi.AccountSearch{Text: words}, stored)
		checkFilter(t, serverapi.AccountSearch{Metadata: map[string]string{key: value}}, stored)

		// Random queries rarely match, so also search for what the text has.
		for key, value := range serverapi.ParseMetadata(stored).Map() {
			checkFilter(t, serverapi.AccountSearch{Text: value}, stored)
			checkFilter(t, serverapi.AccountSearch{Metadata: map[string]string{key: value}}, stored)
		}
	})
}

// metadataPieces have characters that JSON escapes, and that folding expands, joins or removes.
var metadataPieces = []string{
	"a", "B", "7", "mia", " ", ".", "@", "&", `"`, `\`, "/", "\n", "\xff", "\ufffd", "é", "e\u0301", "\u0301", "ß", "ø", "Æ",
	"İ", "ﬁ", "Ａ", "№", "º", "½", "٤", "\u200b", "\u00ad", "\u0640", "я", "東", "ก่", "क", "😀",
}

func TestMetadataFilterEqualsDecoding(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	draw := func() (text string) {
		for range 1 + random.IntN(4) {
			text += metadataPieces[random.IntN(len(metadataPieces))]
		}
		return text
	}
	matched := 0
	for range 1000 {
		first, second := draw(), draw()
		marshaled, err := json.Marshal(map[string]string{"a": first, "b": second})
		require.NoError(t, err)
		unescaped := fmt.Sprintf(`{"a":"%s","b":"%s"}`, first, second)
		escaped := strings.ReplaceAll(string(marshaled), "i", `\u0069`)
		for _, stored := range []string{string(marshaled), unescaped, escaped, first} {
			for _, q := range []serverapi.AccountSearch{
				{Text: first}, {Text: fold(second) + " " + first}, {Text: draw()},
				{Metadata: map[string]string{"a": string([]rune(first))}}, {Metadata: map[string]string{"text": first}},
			} {
				if checkFilter(t, q, stored) {
					matched++
				}
			}
		}
	}
	require.Greater(t, matched, 5000)
}

func TestOtherAccountsAreRuledOutWithoutDecoding(t *testing.T) {
	stored := []byte(`{"email":"zoe.berg@example.com","name":"Zoë Berg"}`)
	for name, q := range map[string]serverapi.AccountSearch{
		"a pair":    {Metadata: map[string]string{"email": "mia.berg@example.com"}},
		"an e-mail": {Text: "mia.berg@example.com"},
		"a name":    {Text: "Berg Mía"},
	} {
		require.True(t, newScreen(q.Metadata, newPattern(q.Text)).rulesOut(stored), name)
	}
}
