package httpapi

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/serverapi/errcode"
	"raftbank/lab/fixtures/clienttest"
)

// apiForOwner returns an API that treats every token as restricted to owner.
func apiForOwner(b Bank, owner string) *API {
	return New(Options{Bank: b, Listen: loopback, Verify: func(string) (client.Holder, error) {
		return client.Holder{Name: "app", Rights: []string{"read", "transfer"}, Owner: owner, Until: time.Now().Add(time.Hour)}, nil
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
	const hold = `{"from":"ann:eur","to":"bob:eur","amount":"5","expires_at":"2030-01-01T00:00:00Z"}`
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
		{"ann", "PUT", "/v1/transfers/a", order(fakeAccount(2).String(), "ann:eur"), 403, ""},
		{"ann", "PUT", "/v1/transfers/a", order("ann:eur", "bob:eur", "bob:eur", "ann:eur"), 403, ""},
		{"ann", "POST", "/v1/batches", `{"id":"a",` + order("ann:eur", "1")[1:] + "\n" + `{"id":"b",` + order("bob:eur", "1")[1:], 403, ""},

		{"ann", "PUT", "/v1/holds/h", hold, 200, ""},
		{"bob", "PUT", "/v1/holds/h", hold, 403, ""},
		{"ann", "GET", "/v1/holds/h", "", 200, `"from":"ann:eur"`},
		{"bob", "GET", "/v1/holds/h", "", 200, ""},
		{"carl", "GET", "/v1/holds/h", "", 404, ""},
		{"ann", "PUT", "/v1/holds/h/release", "", 403, "only the payee of a hold"},
		{"bob", "PUT", "/v1/holds/h/release", "", 200, ""},
		{"ann", "PUT", "/v1/holds/h/captures/c", `{"amount":"5"}`, 403, ""},
		{"carl", "PUT", "/v1/holds/h/captures/c", `{"amount":"5"}`, 422, ""},
		{"bob", "PUT", "/v1/holds/h/captures/c", `{"amount":"5"}`, 200, ""},
		{"bob", "PUT", "/v1/holds/h/captures/c", `{"amount":"5","to":"ann:usd"}`, 403, ""},
		{"bob", "PUT", "/v1/holds/h/captures/c", `{"amount":"5",` + order("ann:eur", "bob:eur")[1:], 403, ""},
	} {
		b := &fake{}
		status, text, _ := send(t, apiForOwner(b, x.owner), request(x.method, x.path, x.body, "Authorization: Bearer x"))
		if status != x.want || !strings.Contains(text, x.has) {
			t.Errorf("%s: %s %s %s: %d, want %d with %q: %s", x.owner, x.method, x.path, x.body, status, x.want, x.has, text)
		}
		if status >= 400 && b.sent != nil {
			t.Errorf("%s: %s %s moved money: %v", x.owner, x.method, x.path, b.sent)
		}
	}

	// The same text id gives a different key for each owner.
	b := &fake{}
	send(t, apiForOwner(b, "ann"), request("PUT", "/v1/transfers/"+idA, order("ann:eur", "1"), "Authorization: Bearer x"))
	send(t, apiForOwner(b, "bob"), request("PUT", "/v1/transfers/"+idA, order("bob:eur", "1"), "Authorization: Bearer x"))
	send(t, newAPI(b), request("PUT", "/v1/transfers/"+idA, order("bob:eur", "1")))
	if b.sent[0].ID == b.sent[1].ID || b.sent[2].ID == b.sent[1].ID || b.sent[2].ID.String() != idA {
		t.Errorf("the same text id must give each caller a different key: %v", b.sent)
	}

	// Each owner sees only its own parts of a transfer.
	parts := []client.Part{{From: fakeAccount(0), To: fakeAccount(2), Amount: client.Units(5)}, {From: fakeAccount(2), To: client.Fees, Amount: client.Units(1)}}
	for owner, want := range map[string]int{"ann": 1, "bob": 2, "carl": 0} {
		b := &fake{record: client.TransferRecord{Outcome: client.Committed, Parts: parts}}
		_, text, p := send(t, apiForOwner(b, owner), request("GET", "/v1/transfers/x", "", "Authorization: Bearer x"))
		if got := strings.Count(text, `"from"`); got != want || (p != nil) != (want == 0) {
			t.Errorf("%s sees %d parts, want %d: %s", owner, got, want, text)
		}
		b = &fake{events: []client.Events{{Events: []client.Event{{Parts: parts}}, Next: "n"}}}
		gone, leave := context.WithCancel(t.Context())
		leave() // otherwise the request would wait for an event that the owner may see
		_, text, _ = send(t, apiForOwner(b, owner), request("GET", "/v1/events", "", "Authorization: Bearer x", "Accept: application/json").WithContext(gone))
		if got := strings.Count(text, `"from"`); got != want {
			t.Errorf("%s gets events with %d parts, want %d: %s", owner, got, want, text)
		}
	}
}

// The payee looks up another owner's operations by their keys.
func TestPayeeSeesOnlyCommittedPayments(t *testing.T) {
	parts := []client.Part{{From: fakeAccount(0), To: fakeAccount(2), Amount: client.Units(5)}} // ann pays bob
	key, err := client.ParseID(idA)
	if err != nil {
		t.Fatal(err)
	}
	of := func(outcome client.Outcome, kind string) client.TransferRecord {
		return client.TransferRecord{Outcome: outcome, Parts: parts, Shards: []client.ShardTransfer{{Entries: []client.Entry{{Kind: kind}}}}}
	}
	for _, x := range []struct {
		what   string
		record client.TransferRecord
		want   int
	}{
		{"committed payment", of(client.Committed, "intra"), 200},
		{"aborted payment", of(client.Aborted, "intra"), 404},
		{"committed hold", of(client.Committed, "hold"), 404},
	} {
		b := &singleTransferBank{fake: fake{record: x.record}, key: key}
		status, text, _ := send(t, apiForOwner(b, "bob"), request("GET", "/v1/transfers/"+idA, "", "Authorization: Bearer x"))
		if status != x.want {
			t.Errorf("%s: %d, want %d: %s", x.what, status, x.want, text)
		}
	}
}

// A payer can see a charge that another caller makes to its account, but must not be able to cancel
// it while it is in doubt between two clusters.
func TestOwnerCancelsOnlyTransfersThatItSent(t *testing.T) {
	key, err := client.TextID("transfer", "ann", "rent")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]int{`{"id":"charge-1"}`: 403, "": 403, `{"id":"rent"}`: 200} {
		b := &singleTransferBank{fake: fake{record: client.TransferRecord{Outcome: "in-doubt", Text: text, Parts: []client.Part{{From: fakeAccount(0), To: fakeAccount(2), Amount: client.Units(5)}}}}, key: key}
		if status, body, _ := send(t, apiForOwner(b, "ann"), request("DELETE", "/v1/transfers/"+key.String(), "", "Authorization: Bearer x")); status != want {
			t.Errorf("%s: %d, want %d: %s", text, status, want, body)
		}
	}
}

// singleTransferBank has a transfer only under key. A lookup that takes the key's text for one of
// the caller's own text ids finds nothing.
type singleTransferBank struct {
	fake
	key client.ID
}

func (b *singleTransferBank) GetTransfer(_ context.Context, id client.ID) (client.TransferRecord, error) {
	if id != b.key {
		return client.TransferRecord{Outcome: client.NotFound}, nil
	}
	return b.record, nil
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

// cannotRefuse is a Bank that cannot confirm that an id is used up: Refuse has an unknown outcome.
type cannotRefuse struct{ *fake }

func (cannotRefuse) Refuse(_ context.Context, id client.ID, _ client.Reason) (client.Result, error) {
	return client.Result{Transfer: client.Transfer{ID: id}, Outcome: client.Unknown}, client.ErrUnknownOutcome
}

// A hold for an account that this server's configuration lacks may have been placed through another
// server. Its outcome is unknown until the bank has recorded the refusal.
func TestHoldForAnUnlistedAccountMayHaveBeenApplied(t *testing.T) {
	const order = `{"from":"20","to":"2600","amount":"5","expires_at":"2030-01-01T00:00:00Z"}`
	if _, text, p := send(t, newAPI(cannotRefuse{&fake{}}), request("PUT", "/v1/holds/h", order)); p == nil || p.Applied != errcode.AppliedUnknown {
		t.Errorf("want applied=unknown for an unconfirmed refusal: %s", text)
	}
}
