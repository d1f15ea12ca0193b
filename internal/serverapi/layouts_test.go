package serverapi

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"math"
	"math/big"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/support/codec"
)

// compactAnswer is a pointer to an answer that can travel as Compact.
type compactAnswer interface {
	Encode(Encoding) []byte
	UnmarshalBinary([]byte) error
}

func emptyLike(a compactAnswer) compactAnswer {
	return reflect.New(reflect.TypeOf(a).Elem()).Interface().(compactAnswer)
}

// filled sets every field of an answer, each to another value.
func filled(a compactAnswer) compactAnswer {
	setAll(reflect.ValueOf(a).Elem(), new(int))
	return a
}

// forEachAnswer runs a test with a full answer of each type.
func forEachAnswer(t *testing.T, test func(*testing.T, compactAnswer)) {
	for _, a := range []compactAnswer{new(Lookup), new(SearchPage), new(Accounts), new(DatedPage)} {
		t.Run(reflect.TypeOf(a).Elem().Name(), func(t *testing.T) { test(t, filled(a)) })
	}
}

// requireDecodesAsJSON checks that each encoding of an answer decodes to what its JSON does.
func requireDecodesAsJSON(t *testing.T, a compactAnswer) {
	t.Helper()
	want := emptyLike(a)
	require.NoError(t, json.Unmarshal(mustJSON(a), want))
	for _, e := range []Encoding{"", Compact} {
		got := emptyLike(a)
		require.NoError(t, got.UnmarshalBinary(a.Encode(e)))
		require.Equal(t, want, got)
	}
}

// eachFlag calls visit for every bool in a value.
func eachFlag(v reflect.Value, visit func(reflect.Value)) {
	switch v.Kind() {
	case reflect.Bool:
		visit(v)
	case reflect.Pointer:
		eachFlag(v.Elem(), visit)
	case reflect.Slice:
		if v.Len() > 0 {
			eachFlag(v.Index(0), visit)
		}
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() {
				eachFlag(value, visit)
			}
		}
	}
}

// If this fails for a new field, read the comment on Compact.
func TestCompactAnswersLoseNoField(t *testing.T) {
	forEachAnswer(t, func(t *testing.T, a compactAnswer) {
		requireDecodesAsJSON(t, a)

		// An answer with a field that its layout lacks travels as JSON.
		if l, ok := a.(*Lookup); ok {
			l.Conditions = []api.Condition{{Account: 1, Min: "-2", Max: "3"}}
			requireDecodesAsJSON(t, l)
		}
		requireAllSet(t, reflect.ValueOf(a), "answer")
	})
}

func TestAnswerEncodingsAgree(t *testing.T) {
	lookupOf := func(entries ...Entry) *Lookup { return &Lookup{Entries: entries} }
	for name, a := range map[string]compactAnswer{
		"nil entries":     &Lookup{},
		"empty entries":   lookupOf([]Entry{}...),
		"empty parts":     lookupOf(Entry{Parts: []Part{}}),
		"extreme numbers": lookupOf(Entry{TimeNs: math.MinInt64, Row: math.MaxUint64, Epoch: math.MaxUint32}),
		"invalid UTF-8":   lookupOf(Entry{Text: "a\xff\xed\xa0\x80b", Kind: "\xc3", ID: "\xa9"}),
		"nil legs":        &Lookup{Refunds: &Refunds{}},
		"empty legs":      &Lookup{Refunds: &Refunds{Legs: []RefundLeg{}, Refunds: []Refund{}}},
		"nil hits":        &SearchPage{},
		"empty hits":      &SearchPage{Hits: []SearchHit{}},
		"nil accounts":    &Accounts{},
		"metadata":        &Accounts{Accounts: []Account{{}, {Metadata: new(api.Metadata)}, {Metadata: &api.Metadata{}}, {Metadata: &api.Metadata{"\xfe": "\xff"}}}},
		"extreme sums":    &DatedPage{Later: big.NewInt(-5), Debits: new(big.Int).Lsh(big.NewInt(1), 190)},
		"zero hit":        &SearchPage{Hits: []SearchHit{{}, {Refusal: &Refusal{}}}},
	} {
		t.Run(name, func(t *testing.T) { requireDecodesAsJSON(t, a) })
	}
}

func TestAnswersAreJSONByDefault(t *testing.T) {
	forEachAnswer(t, func(t *testing.T, a compactAnswer) {
		require.Equal(t, mustJSON(a), a.Encode(""))
		require.Equal(t, mustJSON(a), a.Encode("of a later release"))
	})
}

// Released clients rely on these bytes. The digest covers a full answer, and the position of each
// of its flags.
func TestCompactAnswersKeepTheirLayout(t *testing.T) {
	want := map[string]string{
		"Lookup":     "4bc640eecf0e9990",
		"Accounts":   "4e67038357f7bb8f",
		"DatedPage":  "f487a75c1bc7b2e2",
		"SearchPage": "426c6800e3381c8e",
	}
	forEachAnswer(t, func(t *testing.T, a compactAnswer) {
		bodies := a.Encode(Compact)
		eachFlag(reflect.ValueOf(a), func(flag reflect.Value) {
			flag.SetBool(false)
			bodies = append(bodies, a.Encode(Compact)...)
		})
		digest := sha256.Sum256(bodies)
		require.Equal(t, want[reflect.TypeOf(a).Elem().Name()], hex.EncodeToString(digest[:8]))
	})
}

func TestCompactAnswerOfTheWrongLengthIsRefused(t *testing.T) {
	forEachAnswer(t, func(t *testing.T, a compactAnswer) {
		body := a.Encode(Compact)
		for n := range body {
			require.Error(t, emptyLike(a).UnmarshalBinary(body[:n]), "the first %d bytes", n)
		}
		require.ErrorIs(t, emptyLike(a).UnmarshalBinary(append(body, 0)), codec.ErrTrailing)
	})
}

func fuzzAnswer(f *testing.F, a compactAnswer) {
	f.Add(a.Encode(Compact))
	f.Add(filled(a).Encode(Compact))
	f.Fuzz(func(t *testing.T, body []byte) {
		got := emptyLike(a)
		if got.UnmarshalBinary(body) != nil {
			return
		}
		if json.Unmarshal(mustJSON(got), emptyLike(a)) != nil {
			return // an amount is out of range, and no server sends that
		}
		requireDecodesAsJSON(t, got)
	})
}

func FuzzLookup(f *testing.F) { fuzzAnswer(f, new(Lookup)) }

func FuzzSearchPage(f *testing.F) { fuzzAnswer(f, new(SearchPage)) }

func FuzzAccounts(f *testing.F) { fuzzAnswer(f, new(Accounts)) }

func FuzzDatedPage(f *testing.F) { fuzzAnswer(f, new(DatedPage)) }
