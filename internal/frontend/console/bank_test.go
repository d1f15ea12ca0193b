package console

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/serverapi/opsapi"
)

// fakeBank calls account N "name-N", and has these transfers in doubt.
type fakeBank []opsapi.InDoubtTransfer

func (fakeBank) Names(_ context.Context, accounts ...client.Account) map[client.Account]string {
	names := map[client.Account]string{}
	for _, a := range accounts {
		names[a] = cmp.Or(map[client.Account]string{client.World: "@world", client.Fees: "@fees"}[a], "name-"+a.String())
	}
	return names
}

func (b fakeBank) InDoubt(context.Context) (opsapi.InDoubt, error) {
	return opsapi.InDoubt{Transfers: b}, nil
}

func (fakeBank) Books() client.Books { return client.Books{} }

func (fakeBank) Owed(context.Context, time.Time) (map[client.Currency]string, error) { return nil, nil }

func TestInDoubt(t *testing.T) {
	for _, c := range []struct {
		agesMs map[string][]int64 // by id, the transfer's age on each cluster that has prepared it
		want   string
	}{
		{map[string][]int64{"young": {2999}}, "[] false"},
		{map[string][]int64{"a": {3000, 3500}, "b": {9000}, "young": {5}}, "[b:name-1 a:name-1] false"},
		{map[string][]int64{"a": {4000}, "b": {5000}, "c": {6000}, "d": {7000}}, "[d:name-1 c:name-1 b:name-1] true"},
	} {
		var bank fakeBank
		for id, ages := range c.agesMs {
			for _, age := range ages {
				bank = append(bank, opsapi.InDoubtTransfer{ID: id, From: "1", To: "2", AgeMs: age})
			}
		}
		console, w := New(time.Now), httptest.NewRecorder()
		console.Bank = bank
		console.InDoubt(w, httptest.NewRequest("GET", "/", nil))
		var list inDoubtList
		if err := json.Unmarshal(w.Body.Bytes(), &list); err != nil {
			t.Fatal(err)
		}
		var ids []string
		for _, x := range list.Transfers {
			ids = append(ids, x.ID+":"+x.From)
		}
		if got := fmt.Sprint(ids, list.More); got != c.want {
			t.Errorf("%v: got %s, want %s", c.agesMs, got, c.want)
		}
	}
}

func (fakeBank) PaymentTotals(context.Context, client.TotalsQuery) (client.PaymentTotals, error) {
	return client.PaymentTotals{}, nil
}
