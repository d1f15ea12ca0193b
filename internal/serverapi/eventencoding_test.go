package serverapi

import (
	"bytes"
	"math/big"
	"reflect"
	"testing"

	"raftbank/api"
)

// setAll gives every field a value of its own, except conditions, which only JSON has.
func setAll(v reflect.Value, next *int) {
	if v.Type() == reflect.TypeFor[[]api.Condition]() {
		return
	}
	*next++
	switch {
	case v.CanInt():
		v.SetInt(int64(*next))
	case v.CanUint():
		v.SetUint(uint64(*next))
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString(string(rune('A' + *next)))
	case v.Type() == reflect.TypeFor[big.Int]():
		v.Addr().Interface().(*big.Int).SetInt64(int64(-*next))
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			setAll(v.Field(i), next)
		}
	case v.Type() == reflect.TypeFor[api.Metadata]():
		v.Set(reflect.ValueOf(api.Metadata{"a": "b", "c": "d"}))
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		setAll(v.Elem(), next)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		fallthrough
	case v.Kind() == reflect.Array:
		for i := range v.Len() {
			setAll(v.Index(i), next)
		}
	}
}

func samplePage(c EventEncoding) (Events, []byte) {
	var full Event
	setAll(reflect.ValueOf(&full).Elem(), new(int))
	full.Type, full.EndedBy = "", ""
	full.HoldInfo = nil
	full.Account = nil
	full.Erased = nil
	full.Adjustment = nil
	full.SetPayment(full.Payment)
	page := Events{Bank: "ab", Next: 9, More: true, Entries: []Event{
		full, {Capture: true}, {Payment: Payment{Forced: true}}, {Payment: Payment{Text: "\xff"}}, {Type: EventHoldEnded, HoldInfo: &Hold{ID: "h"}},
	}}
	var entries []byte
	for i := range page.Entries {
		entries = c.Append(entries, &page.Entries[i])
	}
	return page, c.Page(page, len(page.Entries), entries)
}

// This fails for a new field of a payment that the compact encoding would lose.
func TestEventEncodingsAgree(t *testing.T) {
	page, plain := samplePage("")
	if !bytes.Equal(plain, mustJSON(page)) {
		t.Errorf("released clients get %s", plain)
	}
	_, compact := samplePage(CompactEvents)
	var got, want Events
	if err := want.UnmarshalBinary(plain); err != nil {
		t.Fatal(err)
	}
	if err := got.UnmarshalBinary(compact); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, want)
	}
	for n := range compact {
		if new(Events).UnmarshalBinary(compact[:n]) == nil {
			t.Errorf("accepted the first %d of %d bytes", n, len(compact))
		}
	}
}

func FuzzEventPage(f *testing.F) {
	_, compact := samplePage(CompactEvents)
	f.Add(compact)
	f.Fuzz(func(_ *testing.T, body []byte) { _ = new(Events).UnmarshalBinary(body) })
}
