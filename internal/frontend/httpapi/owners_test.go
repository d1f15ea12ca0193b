package httpapi

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/tokens"
	"raftbank/internal/serverapi/errcode"
	"raftbank/lab/fixtures/clienttest"
)

// apiForOwner returns an API that treats every token as restricted to owner.
func apiForOwner(b Bank, owner string) *API {
	return New(Options{Bank: b, Listen: loopback, Verify: func(string) (tokens.Holder, error) {
		return tokens.Holder{Name: "app", Rights: []string{"read", "transfer"}, Owner: owner, Until: time.Now().Add(time.Hour)}, nil
	}})
}

// A token with an owner pays only from the owner's accounts, and sees only those accounts and their
// transfers.
func TestOwnerTokenIsRestrictedToItsAccounts(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	order := func(sides ...string) string {
		var parts []string
		for i := 0; i < len(sides); i += 2 {
			parts = append(parts, `{"from":"`+sides[i]+`","to":"`+sides[i+1]+`","amount":"5"}`)
		}
		return `{"parts":[` + strings.Join(parts, ",") + `]}`
	}
	const hold = `{"from":"ann:eur","to":"bob:eur","amount":"5","expires_at":"2099-01-01T00:00:00Z"}`
	const held = "/v1/holds/" + idA       // see holdForBob
	bobsNumber := newBank(t).bob.String() // the same in every such bank
	for _, x := range []struct {
		owner, method, path, body string
		want                      int
		has                       string
	}{
		{"ann", "GET", "/v1/accounts/ann:eur", "", 200, ""},
		{"ann", "GET", "/v1/accounts/bob:eur", "", 404, "there is no account bob:eur"},
		{"ann", "GET", "/v1/accounts/nobody", "", 404, "there is no account nobody"},
		{"ann", "GET", "/v1/accounts/1", "", 404, ""},
		{"ann", "GET", "/v1/accounts/@world", "", 404, ""},
		{"ann", "GET", "/v1/accounts/bob:eur/entries", "", 404, ""},
		{"ann", "GET", "/v1/accounts/bob:eur/holds", "", 404, ""},
		{"ann", "GET", "/v1/accounts?owner=bob", "", 200, `{"accounts":[]}`},
		{"ann", "PUT", "/v1/accounts/ann:chf", `{"currency":"CHF"}`, 403, ""},
		{"ann", "PATCH", "/v1/accounts/ann:eur", `{"version":0,"credit_line":"100"}`, 403, ""},
		{"ann", "GET", "/v1/status", "", 403, "is restricted to the accounts of ann and cannot use GET /v1/status"},
		{"ann", "GET", "/v1/clusters", "", 403, "cannot use GET /v1/clusters"},
		{"ann", "GET", "/console/login", "", 200, `"owner":"ann"`},

		{"ann", "PUT", "/v1/transfers/a", order("ann:eur", "bob:eur"), 200, ""},
		{"ann", "PUT", "/v1/transfers/a", order("bob:eur", "ann:eur"), 403, "can pay only from the accounts of ann"},
		{"ann", "PUT", "/v1/transfers/a", order("@world", "ann:eur"), 403, ""},
		{"ann", "PUT", "/v1/transfers/a", order("1", "ann:eur"), 403, ""},
		{"ann", "PUT", "/v1/transfers/a", order(bobsNumber, "ann:eur"), 403, ""},
		{"ann", "PUT", "/v1/transfers/a", order("ann:eur", "bob:eur", "bob:eur", "ann:eur"), 403, ""},
		{"ann", "POST", "/v1/batches", `{"id":"a",` + order("ann:eur", "1")[1:] + "\n" + `{"id":"b",` + order("bob:eur", "1")[1:], 403, ""},

		{"ann", "PUT", "/v1/holds/h", hold, 200, ""},
		{"bob", "PUT", "/v1/holds/h", hold, 403, ""},
		{"ann", "GET", held, "", 200, `"from":"ann:eur"`},
		{"bob", "GET", held, "", 200, ""},
		{"carl", "GET", held, "", 404, ""},
		{"ann", "PUT", held + "/release", "", 403, "only the payee of a hold"},
		{"bob", "PUT", held + "/release", "", 200, ""},
		{"ann", "PUT", held + "/captures/c", `{"amount":"5"}`, 403, ""},
		{"carl", "PUT", held + "/captures/c", `{"amount":"5"}`, 422, ""},
		{"bob", "PUT", held + "/captures/c", `{"amount":"5"}`, 200, ""},
		{"bob", "PUT", held + "/captures/c", `{"amount":"5","to":"ann:usd"}`, 403, ""},
		{"bob", "PUT", held + "/captures/c", `{"amount":"5",` + order("ann:eur", "bob:eur")[1:], 403, ""},
	} {
		b := newBank(t)
		b.holdForBob(t)
		status, text, _ := send(t, apiForOwner(b, x.owner), request(x.method, x.path, x.body, "Authorization: Bearer x"))
		if status != x.want || !strings.Contains(text, x.has) {
			t.Errorf("%s: %s %s %s: %d, want %d with %q: %s", x.owner, x.method, x.path, x.body, status, x.want, x.has, text)
		}
		if status >= 400 && b.sent != nil {
			t.Errorf("%s: %s %s moved money: %v", x.owner, x.method, x.path, b.sent)
		}
	}
}

func TestTheSameIDGivesEachOwnerAnotherKey(t *testing.T) {
	b := newBank(t)
	const pay = "PUT /v1/transfers/" + idA + " "
	expect(t, apiForOwner(b, "ann"), pay+orderOf("ann:eur bob:eur 5"), 200)
	expect(t, apiForOwner(b, "bob"), pay+orderOf("bob:eur ann:eur 5"), 200)
	expect(t, newAPI(b), pay+orderOf("bob:eur ann:eur 5"), 200)
	require.Len(t, b.sent, 3)
	require.NotEqual(t, b.sent[0], b.sent[1])
	require.NotEqual(t, b.sent[1], b.sent[2])
	require.Equal(t, idA, b.sent[2].String())
}

func TestOwnerGetsItsUUIDBackAsTheID(t *testing.T) {
	api := apiForOwner(newBank(t), "ann")
	expect(t, api, "PUT /v1/transfers/"+uuidA+" "+orderOf("ann:eur bob:eur 5"), 200)
	for _, path := range []string{annsStatement, "/v1/events/page", "/v1/transfers/" + uuidA} {
		expect(t, api, "GET "+path, 200, `"id":"`+uuidA+`"`, `!"uuid"`)
	}
}

func TestOwnerSeesOnlyItsPartsOfATransfer(t *testing.T) {
	b := newBank(t)
	wantOK(t, newAPI(b), "PUT /v1/transfers/"+idA, orderOf("ann:eur bob:eur 5", "bob:eur @fees 1"))
	for owner, parts := range map[string]int{"ann": 1, "bob": 2} {
		api := apiForOwner(b, owner)
		var payment transferAnswer
		require.NoError(t, json.Unmarshal([]byte(expect(t, api, "GET /v1/transfers/"+idA, 200)), &payment))
		require.Len(t, payment.Parts, parts, owner)
		_, events, _ := send(t, api, request("GET", "/v1/events", "", "Authorization: Bearer x", "Accept: application/json"))
		require.Equal(t, parts, strings.Count(events, `"from"`), events)
	}

	// An owner without a part sees neither the transfer nor its event.
	carl := apiForOwner(b, "carl")
	expect(t, carl, "GET /v1/transfers/"+idA, 404, `!"from"`)
	expect(t, carl, "GET /v1/events/page", 200, `"events":[]`)
}

// The payee looks up another caller's operations by their keys.
func TestPayeeSeesOnlyCommittedPayments(t *testing.T) {
	b := newBank(t)
	api := newAPI(b)
	expect(t, api, "PUT /v1/transfers/paid "+orderOf("ann:eur bob:eur 5"), 200)
	expect(t, api, "PUT /v1/transfers/refused "+orderOf("ann:eur bob:eur 99999"), 422)
	b.holdForBob(t)

	// Neither the refused payment nor the hold is a transfer that bob may see.
	bob := apiForOwner(b, "bob")
	expect(t, bob, "GET /v1/transfers/"+keyOf("paid"), 200)
	expect(t, bob, "GET /v1/transfers/"+keyOf("refused"), 404)
	expect(t, bob, "GET /v1/transfers/"+idA, 404)
}

// A payer can see a charge that another caller makes to its account, but must not be able to cancel
// it while it is in doubt between two clusters.
func TestOwnerCancelsOnlyTransfersThatItSent(t *testing.T) {
	key, err := client.TextID("transfer", "ann", "rent")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]int{`{"id":"charge-1"}`: 403, "": 403, `{"id":"rent"}`: 200} {
		b := newBank(t)
		parts := []client.Part{{From: b.ann, To: b.bob, Amount: client.Units(5)}}
		stuck := stuckTransfer{Bank: b, key: key, record: client.TransferRecord{Outcome: client.Undecided, Text: text, Parts: parts}}
		if status, body, _ := send(t, apiForOwner(stuck, "ann"), request("DELETE", "/v1/transfers/"+key.String(), "", "Authorization: Bearer x")); status != want {
			t.Errorf("%s: %d, want %d: %s", text, status, want, body)
		}
	}
}

// The key in a DELETE must refer to the existing payment, and not be taken for a new text id.
func TestOwnerCancelByKeyFindsTheCommittedPayment(t *testing.T) {
	c := clienttest.Open(t)
	accounts, err := c.OpenAccounts(t.Context(), client.Opening{Name: "ann:a"}, client.Opening{Name: "bob:a"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Transfer(t.Context(), client.Transfer{From: client.World, To: accounts[0], Amount: client.Units(10)}); err != nil {
		t.Fatal(err)
	}
	do := func(owner, method, id, body string) (int, string) {
		status, text, _ := send(t, apiForOwner(c, owner), request(method, "/v1/transfers/"+id, body, "Authorization: Bearer x"))
		return status, text
	}
	_, text := do("ann", "PUT", "rent", `{"parts":[{"from":"ann:a","to":"bob:a","amount":"1"}]}`)
	var paid transferAnswer
	if err := json.Unmarshal([]byte(text), &paid); err != nil {
		t.Fatal(err)
	}
	for _, owner := range []string{"bob", "ann"} {
		if status, text := do(owner, "DELETE", paid.Key.String(), ""); status != 409 {
			t.Errorf("%s cancels a committed payment: want 409, got %d %s", owner, status, text)
		}
		if _, text := do(owner, "GET", paid.Key.String(), ""); !strings.Contains(text, `"status":"committed"`) {
			t.Errorf("%s does not see the payment as committed: %s", owner, text)
		}
	}
}

// A hold for an account that this server's configuration lacks may have been placed through another
// server. Its outcome is unknown until the bank has recorded the refusal.
func TestHoldForAnUnlistedAccountMayHaveBeenApplied(t *testing.T) {
	const order = `{"from":"20","to":"2600","amount":"5","expires_at":"2099-01-01T00:00:00Z"}`
	if _, text, p := send(t, newAPI(cannotRefuse{newBank(t)}), request("PUT", "/v1/holds/h", order)); p == nil || p.Applied != errcode.AppliedUnknown {
		t.Errorf("want applied=unknown for an unconfirmed refusal: %s", text)
	}
}
