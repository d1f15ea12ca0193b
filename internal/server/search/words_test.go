package search

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/serverapi"
)

// indexedUnder reports whether the index returns a text as a candidate for a query.
func indexedUnder(text, query string) bool {
	recent := newSegment(progress{})
	for _, hash := range appendIndexed(nil, []byte(text)) {
		recent.queue(wordTerm(hash), 0)
	}
	l := lookup{&snapshot{rows: 1}, []*segment{recent}, time.Now().Add(time.Hour)}
	return l.candidates(newMatcher(&serverapi.SearchQuery{Text: query}, nil)).seek(1, 0) == 1
}

func TestWordsMatchAsPeopleTypeThem(t *testing.T) {
	for _, c := range []struct {
		text, query string
		want        bool
	}{
		{"Order #4711", "4711", true},
		{"order 4711", "#4711", true},
		{"order-4711:1", "4711 ORDER", true},
		{"INV/2026/4711", "inv-2026-4711", true},
		{"№4711", "4711", true},
		{"Order 47110", "4711", false},
		{"Order 4711", "order 4712", false},
		{"Café Müller", "cafe MULLER", true},
		{"Cafe\u0301", "café", true},
		{"Straße", "STRASSE", true},
		{"Łódź, Søren", "lodz soren", true},
		{"İSTANBUL ılık", "istanbul ILIK", true},
		{"ΟΔΌΣ", "οδος", true},
		{"Счёт", "счет", true},
		{"４７１１ ﬁsh", "4711 fish", true},
		{"hy\u00adphen", "hyphen", true},
		{"東京都の注文4711", "京都", true},
		{"東京都の注文4711", "4711 注文", true},
		{"東京都の注文4711", "都", true},
		{"東京、京都", "東京都", false},
		{"ｺｰﾋｰ豆", "コーヒー", true},
		{"ガス", "カス", false},
		{"주문을 취소", "주문", true},
		{"ค่าอาหารเย็น", "อาหาร", true},
		{"किताब", "किताब", true},
		{"किताब", "कताब", false},
		{"thanks❤️🍕", "🍕 ❤ thanks", true},
		{"anything", "#", false},

		{"IBAN DE89 3704 0044 0532 0130 00 2026", "DE89370400440532013000", true},
		{"rent DE89370400440532013000", "DE89 3704 0044 0532 0130 00 rent", true},
		{"GB29 NWBK 6016 1331 9268 19", "gb29nwbk60161331926819", true},
		{"DE89 3704 0044 0532 0130 01", "DE89370400440532013000", false},
		{"+1 (202) 555-0143", "2025550143", true},
		{"2025550143", "(202) 555-0143", true},
		{"(202) 555-0143", "025550143", false},
		{"O'Brien's", "OBrien", true},
		{"OʼBrien", "O’Brien", true},
		{"OBrien", "O'Brien", true},
		{"INV-000123", "INV000123", true},
		{"INV000123", "inv 000123", true},
		{"Nº4715", "4715", true},
		{"No. 4715", "Nº4715", true},
		{"طلب ٤٧١٥", "4715", true},
		{"4715", "۴۷۱۵", true},
		{"४७१५", "4715", true},
		{"محـــمد", "محمد", true},
		{"علی", "علي", true},
		{"47.11", "4711", false},
		{"150", "1.50", false},

		{"to mia.berg@example.com", "mia.berg@example.com", true},
		{"berg.mia@example.com", "mia.berg@example.com", false},
		{"mia.berg@other.org, noah@example.com", "mia.berg@example.com", false},
		{"berg.mia@example.com", "mia berg", true},
		{"2026-12-01", "2026-01-12", false},
		{"2026-11-2", "2026-1-12", false},
		{"2026/01/12", "2026-01-12", true},
	} {
		b := newTestBank(t)
		b.pay(c.text, leg{mia, books, 1})
		for _, q := range []serverapi.SearchQuery{{Text: c.query}, {Reference: c.query, Series: mia.Series()}} {
			got := len(b.search(q)) == 1
			require.Equal(t, c.want, got, "%+v finds %q", q, c.text)
		}
	}
}

// A text that matches must be among the index's candidates, or a search would miss it.
func FuzzMatchesAreIndexed(f *testing.F) {
	f.Add("東京都の注文 4711 Café", "京都 cafe")
	f.Add("O'Brien 555-0143 INV000123", "5550143 inv-000123 obrien")
	f.Add("\xff\u0301a ก่", "ก")
	f.Fuzz(func(t *testing.T, text, query string) {
		got, want := appendIndexed(nil, []byte(text)), appendWordHashes(nil, text)
		require.True(t, slices.Equal(got, want), "%q has the hashes %x, want %x", text, got, want)
		if query != "" && newPattern(query).matches(text) {
			require.True(t, indexedUnder(text, query), "%q matches %q, but is not indexed under its words", query, text)
		}
	})
}

func FuzzNoteIsReadAsTheClientReadsIt(f *testing.F) {
	f.Add("order-1", "a \"book\"\n<b>", "order", "4711")
	f.Add("", "{", "", "")
	f.Fuzz(func(t *testing.T, id, reference, key, value string) {
		var r noteReader
		r.read([]byte(reference)) // any text must be safe, and leave nothing behind
		text, _ := json.Marshal(client.Note{ID: id, Reference: reference, Date: "2026-12-21", Metadata: map[string]string{key: value}, HoldSeconds: 1})
		got, want := r.read(text), client.ParseNote(string(text))
		require.Equal(t, want.ID, string(got.id))
		require.Equal(t, want.Reference, string(got.reference))
		require.Len(t, got.metadata, 1)
		require.Equal(t, want.Metadata[string(got.metadata[0].key)], string(got.metadata[0].value))
	})
}
