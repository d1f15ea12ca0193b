package serverapi

import (
	"encoding/json"
	"reflect"
	"testing"

	"raftbank/api"
)

// everyField is a payment with one part that has the basic fields.
func everyField() Payment {
	return Payment{
		ID: api.ID{15: 1}, Hold: api.ID{15: 2}, RefundOf: api.ID{15: 3},
		Parts:    []Part{{From: 3, To: 1003, Amount: api.Units(7), Currency: "EUR"}},
		CommitNs: 20, Text: "rent", TextAt: 2, EffectiveDate: "2026-04-30", Overdraw: true,
	}
}

const (
	commonJSON = `"id":"00000000000000000000000001","refund_of":"00000000000000000000000003","time_ns":10,
		"commit_ns":20,"text":"rent","text_at":2,"effective_date":"2026-04-30","overdraw":true`
	partJSON = `"from":"3","to":"1003","amount":"7","currency":"EUR"`
	holdJSON = `"00000000000000000000000002"`
)

func decode[T any](t *testing.T, text string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

func encodesAs(t *testing.T, v any, want string) {
	t.Helper()
	got, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(decode[any](t, string(got)), decode[any](t, want)) {
		t.Errorf("%T is encoded as\n%s\nwant\n%s", v, got, want)
	}
}

// Released clients and servers know the fields by these names.
func TestPaymentKeepsItsJSON(t *testing.T) {
	p := everyField()
	payment := commonJSON + `,"hold_id":` + holdJSON + `,"parts":[{` + partJSON + `}]`
	encodesAs(t, SearchHit{Payment: p, Row: 5, TimeNs: 10, ByID: true}, `{"row":5,"by_id":true,`+payment+`}`)
	encodesAs(t, JournalLine{Payment: p, Row: 5, TimeNs: 10}, `{"row":5,`+payment+`}`)
	encodesAs(t, Refund{Payment: p, State: "committed", TimeNs: 10, Legs: []int{2}}, `{"state":"committed","legs":[2],`+payment+`}`)
}

func TestEventKeepsItsJSON(t *testing.T) {
	p := everyField()
	released := `{"row":5,"hold":` + holdJSON + `,` + partJSON + `,` + commonJSON + `}`
	sent := NewEvent(Entry{Row: 5, TimeNs: 10, ID: p.ID.String(), From: "3", To: "1003", Amount: "7", Currency: "EUR"})
	sent.SetPayment(p)
	encodesAs(t, sent, released)

	received := decode[Event](t, released)
	if got, err := received.StoredPayment(); err != nil || !reflect.DeepEqual(got, p) {
		t.Errorf("the event has the payment %+v (%v), want %+v", got, err, p)
	}
}

// An account's event must decode although its id and payer are empty, which is invalid in a
// payment. StoredPayment must return an error for it.
func TestEventOfAnAccountHasNoPayment(t *testing.T) {
	e := decode[Event](t, `{"row":5,"kind":"set","id":"","from":"","to":"3","amount":"50","type":"account_changed",
		"account":{"account":"3","change":{"version":1,"credit_line":"50","state":"frozen"}}}`)
	if c := e.Account.Change; c.CreditLine != api.Units(50) || c.State != api.AccountFrozen {
		t.Errorf("the change is %+v", c)
	}
	if p, err := e.StoredPayment(); err == nil {
		t.Errorf("the event has the payment %+v", p)
	}
}
