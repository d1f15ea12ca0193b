package serverapi

import (
	"encoding/hex"
	"encoding/json"
	"math"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/support/codec"
)

// fullPeriod returns a page in which every field is set.
func fullPeriod() *Period {
	p := new(Period)
	setAll(reflect.ValueOf(p).Elem(), new(int))
	return p
}

func periodOf(lines ...HistoryLine) *Period { return &Period{Lines: lines} }

// requireSameAsJSON checks that each encoding of a page decodes to what its JSON does.
func requireSameAsJSON(t *testing.T, p *Period) {
	t.Helper()
	var want Period
	require.NoError(t, json.Unmarshal(mustJSON(p), &want))
	for _, c := range []Encoding{"", Compact} {
		var period Period
		require.NoError(t, period.UnmarshalBinary(p.Encode(c)))
		require.Equal(t, want, period)

		var history History
		require.NoError(t, history.UnmarshalBinary(p.History.Encode(c)))
		require.Equal(t, want.History, history)
	}
}

// requireAllSet fails for a field of a type that setAll skips, such as a float.
func requireAllSet(t *testing.T, v reflect.Value, path string) {
	t.Helper()
	require.False(t, v.IsZero(), "setAll does not set %s", path)
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			requireAllSet(t, v.Field(i), path+"."+v.Type().Field(i).Name)
		}
	case reflect.Pointer:
		requireAllSet(t, v.Elem(), path)
	case reflect.Slice:
		requireAllSet(t, v.Index(0), path)
	}
}

// If this fails for a new field, read the comment on Compact.
func TestCompactStatementLosesNoField(t *testing.T) {
	p := fullPeriod()
	requireAllSet(t, reflect.ValueOf(*p), "Period")
	requireSameAsJSON(t, p)
}

func TestStatementEncodingsAgree(t *testing.T) {
	for name, p := range map[string]*Period{
		"nil lines":            {},
		"empty lines":          {History: History{Lines: []HistoryLine{}}},
		"empty parts":          periodOf(HistoryLine{Parts: []Part{}}),
		"single flags":         periodOf(HistoryLine{Overdraw: true}, HistoryLine{Forced: true}),
		"extreme numbers":      periodOf(HistoryLine{TimeNs: math.MinInt64, TextAt: -1, Row: math.MaxUint64}),
		"escaped characters":   periodOf(HistoryLine{Text: "\x00<\"\u2028\ufffd"}),
		"invalid UTF-8":        periodOf(HistoryLine{Text: "a\xff\xfe\xed\xa0\x80b", Parts: []Part{{Currency: "\xff"}}}),
		"a rune in two fields": periodOf(HistoryLine{Actor: api.Actor{By: "\xc3", Via: "\xa9"}}),
	} {
		t.Run(name, func(t *testing.T) { requireSameAsJSON(t, p) })
	}
}

func TestStatementsAreJSONByDefault(t *testing.T) {
	p := fullPeriod()
	for _, c := range []Encoding{"", "of a later release"} {
		require.Equal(t, mustJSON(p), p.Encode(c))
		require.Equal(t, mustJSON(p.History), p.History.Encode(c))
	}
}

// Released clients rely on these bytes.
func TestCompactStatementKeepsItsLayout(t *testing.T) {
	line := HistoryLine{
		Row: 7, Index: 8, Term: 9, TimeNs: 300, CommitNs: 10, TextAt: 11,
		ID: "A", Counterparty: "B", Amount: "C", Text: "D", RefundOf: "E", Result: "F", Reason: "G", Balance: "H",
		Available: "I", CreditLine: "J", State: "K", MaxBalance: "L", Hold: "M", EffectiveDate: "N",
		Actor: api.Actor{By: "O", Via: "P"}, Forced: true,
		Parts: []Part{{From: 12, To: 13, Amount: api.Amount{Lo: 14, Hi: 15}, Currency: "EUR"}},
	}
	h := History{
		Shard: 1, Server: 2, Term: 3, Applied: 4, Behind: 5, Heard: 6, Role: "c",
		Account: "a", Cluster: "b", Name: "d", Currency: "e", Balance: "f", Available: "g", Held: "h",
		PendingIn: "i", PendingOut: "j", Next: "k", Lines: []HistoryLine{line},
	}
	const want = "01" + "010203040506" + // the tag, and the page's numbers
		"016101620163016401650166016701680169016a016b" + // its strings
		"0001" + "01" + // its flags, and the number of lines
		"070809ac020a0b" + // the line's numbers
		"014101420143014401450146014701480149014a014b014c014d014e014f0150" + // its strings
		"0001" + "01" + "0c0d0e0f03455552" // its flags, and one part
	require.Equal(t, want, hex.EncodeToString(h.Encode(Compact)))

	p := Period{History: h, OpeningBalance: "x", ClosingBalance: "y", Provisional: true}
	require.Equal(t, want+"0178017901", hex.EncodeToString(p.Encode(Compact)))
}

func TestCompactStatementOfTheWrongLengthIsRefused(t *testing.T) {
	body := fullPeriod().Encode(Compact)
	for n := range body {
		require.Error(t, new(Period).UnmarshalBinary(body[:n]), "the first %d bytes", n)
	}
	require.ErrorIs(t, new(Period).UnmarshalBinary(append(body, 0)), codec.ErrTrailing)
	require.ErrorIs(t, new(History).UnmarshalBinary(body), codec.ErrTrailing)
}

func FuzzStatementPage(f *testing.F) {
	f.Add(fullPeriod().Encode(Compact))
	f.Add(fullPeriod().History.Encode(Compact))
	f.Fuzz(func(t *testing.T, body []byte) {
		_ = new(History).UnmarshalBinary(body)
		var p Period
		if p.UnmarshalBinary(body) != nil {
			return
		}
		if json.Unmarshal(mustJSON(p), new(Period)) != nil {
			return // an amount is out of range, and no server sends that
		}
		requireSameAsJSON(t, &p)
	})
}

func BenchmarkStatementPage(b *testing.B) {
	h := &History{Currency: "EUR"}
	for range 20 {
		h.Lines = append(h.Lines, HistoryLine{
			ID: "01J9ZQ6X3K4M8N2P5R7T9V1W3Y", Amount: "-1275", Text: `{"id":"order-4711","reference":"Books"}`,
			Parts: []Part{{From: 1, To: 2, Currency: "EUR"}, {From: 1, To: 3, Currency: "EUR"}},
		})
	}
	for b.Loop() {
		_ = new(History).UnmarshalBinary(h.Encode(Compact))
	}
}
