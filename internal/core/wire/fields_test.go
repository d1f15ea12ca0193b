package wire

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"
)

// These are one message in two releases.
type (
	olderSearch struct {
		Word  string `wire:"1"`
		Limit uint32 `wire:"5"`
	}
	newerSearch struct {
		Word     string `wire:"1"`
		Filter   string `wire:"2"`
		Hint     string `wire:"3,skippable"`
		Limit    uint32 `wire:"5"`
		LastHint bool   `wire:"6,skippable"`
		Reversed bool   `wire:"7"`
	}
)

// deliver sends a struct to a reader that declares it as R.
func deliver[R, S any](sent S) (got R, err error) {
	data := LayoutOf(reflect.TypeFor[S]()).Append(nil, &sent)
	err = LayoutOf(reflect.TypeFor[R]()).Decode(data, &got)
	return got, err
}

func TestOlderReaderSkipsSkippableFields(t *testing.T) {
	got, err := deliver[olderSearch](newerSearch{Word: "rent", Hint: "soon", Limit: 3, LastHint: true})
	require.NoError(t, err)
	require.Equal(t, olderSearch{Word: "rent", Limit: 3}, got)
}

func TestOlderReaderRefusesOtherUnknownFields(t *testing.T) {
	for _, sent := range []newerSearch{{Word: "rent", Filter: "declined", Limit: 3}, {Word: "rent", Reversed: true}} {
		got, err := deliver[olderSearch](sent)
		require.ErrorIs(t, err, ErrUnknownField)
		require.Equal(t, "rent", got.Word, "the earlier fields identify the request")
	}
}

func TestNewerReaderLeavesMissingFieldsZero(t *testing.T) {
	got, err := deliver[newerSearch](olderSearch{Word: "rent", Limit: 3})
	require.NoError(t, err)
	require.Equal(t, newerSearch{Word: "rent", Limit: 3}, got)
}

func TestEveryFieldNeedsANumberOfItsOwn(t *testing.T) {
	for name, v := range map[string]any{
		"no tag": struct{ A bool }{},
		"too high": struct {
			A bool `wire:"128"`
		}{},
		"misspelt": struct {
			A bool `wire:"1,skipable"`
		}{},
		"used by the header": struct {
			Header
			A bool `wire:"1,skippable"`
		}{},
	} {
		require.Panics(t, func() { LayoutOf(reflect.TypeOf(v)) }, name)
	}
}
