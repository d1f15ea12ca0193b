package search

import (
	"encoding/json"
	"slices"
	"testing"

	"raftbank/client"
)

// indexedUnder reports whether a text has all hashes that the words of a query require.
func indexedUnder(text string, query []word) bool {
	indexed := appendIndexed(nil, text)
	return !slices.ContainsFunc(query, func(w word) bool {
		return slices.ContainsFunc(w.appendRequired(nil), func(hash uint64) bool { return !slices.Contains(indexed, hash) })
	})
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
	} {
		query := slices.Collect(words(c.query))
		if got := containsAll(query, c.text); got != c.want || c.want && !indexedUnder(c.text, query) {
			t.Errorf("%q in %q: matches %v, indexed %v; want %v", c.query, c.text, got, indexedUnder(c.text, query), c.want)
		}
	}
}

// A text that matches must be among the index's candidates, or a search would miss it.
func FuzzMatchesAreIndexed(f *testing.F) {
	f.Add("東京都の注文 4711 Café", "京都 cafe")
	f.Add("\xff\u0301a ก่", "ก")
	f.Fuzz(func(t *testing.T, text, query string) {
		if wanted := slices.Collect(words(query)); containsAll(wanted, text) && !indexedUnder(text, wanted) {
			t.Errorf("%q matches %q, but is not indexed under its words", text, query)
		}
	})
}

func FuzzNoteIsReadAsTheClientReadsIt(f *testing.F) {
	f.Add("order-1", "a \"book\"\n<b>", "order", "4711")
	f.Add("", "{", "", "")
	f.Fuzz(func(t *testing.T, id, reference, key, value string) {
		var r noteReader
		r.read(reference) // any text must be safe, and leave nothing behind
		text, _ := json.Marshal(client.Note{ID: id, Reference: reference, Date: "2026-12-21", Metadata: map[string]string{key: value}, HoldSeconds: 1})
		got, want := r.read(string(text)), client.ParseNote(string(text))
		if got.id != want.ID || got.reference != want.Reference || len(got.metadata) != 1 || want.Metadata[got.metadata[0].key] != got.metadata[0].value {
			t.Errorf("%s was read as %+v", text, got)
		}
	})
}
