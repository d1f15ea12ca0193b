package httpapi

import (
	"bytes"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/client"
	"raftbank/internal/bank"
)

func usualAnswer() transferAnswer {
	return transferAnswer{Payment: bank.Payment{
		ID: "order-1", Key: client.ID{1}, Status: client.Committed, CommittedAt: time.Unix(1_800_000_000, 0).UTC(),
		Parts:  []bank.Part{{From: "mia", To: "shop", Amount: bank.Amount{Units: client.Units(5)}}},
		Total:  []client.Money{{Currency: "EUR", Amount: client.Units(5)}},
		Result: &client.Result{},
	}}
}

// requireSameJSON compares appendTo with package json.
func requireSameJSON(t require.TestingT, answer *transferAnswer) {
	want, got := bytes.NewBufferString("earlier"), bytes.NewBufferString("earlier")
	require.NoError(t, appendJSON(want, answer))
	require.NoError(t, answer.appendTo(got))
	require.Equal(t, want.String(), got.String())
}

func TestUsualAnswersAreWrittenAsPackageJSONWould(t *testing.T) {
	piece := rapid.OneOf(rapid.String(), rapid.SampledFrom([]string{`"`, `\`, "<&>", "\b\f\n\x00", "\x7f", "\u0085", "\u2028", "\u202e", "\ufffd", "\xff"}))
	text := rapid.Custom(func(t *rapid.T) string { return piece.Draw(t, "start") + piece.Draw(t, "end") })
	optional := rapid.OneOf(rapid.Just(""), text)
	amount := rapid.Custom(func(t *rapid.T) client.Amount {
		return client.Amount{Lo: rapid.Uint64().Draw(t, "low"), Hi: rapid.Uint64Range(0, 1).Draw(t, "high")}
	})
	part := rapid.Custom(func(t *rapid.T) bank.Part {
		return bank.Part{
			From: text.Draw(t, "from"), To: text.Draw(t, "to"), Currency: client.Currency(optional.Draw(t, "currency")),
			Amount: bank.Amount{Units: amount.Draw(t, "units"), All: rapid.Bool().Draw(t, "all")},
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		a := usualAnswer()
		a.ID = optional.Draw(t, "id")
		a.Key = client.ID(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "key"))
		a.CommittedAt = time.Unix(0, rapid.Int64Min(0).Draw(t, "time")).UTC()
		a.Parts = rapid.SliceOfN(part, 1, 4).Draw(t, "parts")
		a.Total[0].Amount = amount.Draw(t, "total")
		a.Reference = optional.Draw(t, "reference")
		a.Date = optional.Draw(t, "date")
		a.Metadata = rapid.MapOfN(optional, optional, 0, 4).Draw(t, "metadata")
		a.EffectiveDate = optional.Draw(t, "effective date")
		require.True(t, a.isUsual())
		requireSameJSON(t, &a)
	})
}

// This test fails if a struct that appendTo writes itself gets a field that appendTo does not know.
func TestEveryFieldOfAnAnswerIsWritten(t *testing.T) {
	answer := usualAnswer()
	changed := 0
	var change func(v reflect.Value)
	try := func(v, value reflect.Value) {
		original := reflect.ValueOf(v.Interface())
		v.Set(value)
		requireSameJSON(t, &answer)
		v.SetZero()
		requireSameJSON(t, &answer)
		v.Set(original)
		changed++
	}
	change = func(v reflect.Value) {
		if !v.CanSet() {
			return
		}
		switch v.Kind() {
		case reflect.Struct:
			if v.Type() == reflect.TypeFor[time.Time]() {
				try(v, reflect.ValueOf(time.Unix(7, 0).UTC()))
			}
			for i := range v.NumField() {
				change(v.Field(i))
			}
		case reflect.Slice:
			for i := range v.Len() {
				change(v.Index(i))
			}
			try(v, reflect.Append(v, reflect.Zero(v.Type().Elem())))
		case reflect.Array:
			change(v.Index(0))
		case reflect.Pointer:
			try(v, reflect.New(v.Type().Elem()))
		case reflect.String:
			try(v, reflect.ValueOf("x").Convert(v.Type()))
		case reflect.Bool:
			try(v, reflect.ValueOf(true))
		case reflect.Map:
			try(v, reflect.ValueOf(map[string]string{"k": "v"}))
		case reflect.Func: // JSON has none
		default:
			try(v, reflect.ValueOf(7).Convert(v.Type()))
		}
	}
	change(reflect.ValueOf(&answer).Elem())
	require.Greater(t, changed, 40)
}
