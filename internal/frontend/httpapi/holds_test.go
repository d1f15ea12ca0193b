package httpapi

import (
	"context"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/opsclient"
	"raftbank/lab/fixtures/sessiontest"
)

// clientOf opens another client of a served bank.
func clientOf(t *testing.T, bank *sessiontest.Bank) *opsclient.Client {
	t.Helper()
	hook := clienthook.Hook{Topology: bank.Topology, HoldWait: time.Minute}
	c, err := opsclient.Open(clienthook.With(t.Context(), hook), "", client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// numberedOwners gives every account an owner: account 2 belongs to "owner2".
type numberedOwners struct{ Bank }

func (numberedOwners) OwnerOf(_ context.Context, a client.Account) (string, error) {
	return "owner" + a.String(), nil
}

func TestHoldIDOnTwoClusters(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	bank, stop := sessiontest.Serve()
	t.Cleanup(stop)
	c := numberedOwners{clientOf(t, bank)}
	want := func(owner, line, body string, wantStatus int, wantText string) string {
		t.Helper()
		api, headers := newAPI(c), []string(nil)
		if owner != "" {
			api, headers = apiForOwner(c, owner), []string{"Authorization: Bearer x"}
		}
		method, path, _ := strings.Cut(line, " ")
		status, text, _ := send(t, api, request(method, path, body, headers...))
		if status != wantStatus || !strings.Contains(text, wantText) {
			t.Fatalf("%s %s: got %d %s, want %d with %s", owner, line, status, text, wantStatus, wantText)
		}
		return text
	}
	const rest = `"amount":"8","expires_at":"2100-01-01T00:00:00Z"}`
	const first, second, one = `{"from":"1","to":"2",` + rest, `{"from":"1001","to":"1002",` + rest, `{"amount":"1"}`
	want("", "PUT /v1/holds/"+idA, first, 200, `"from":"1","to":"2"`)
	early := want("", "PUT /v1/holds/"+idA+"/captures/early", one, 200, `"from":"1","to":"2"`)
	id, _ := client.ParseID(idA)
	if err := bank.PlantHold(t.Context(), id, 1001, 1002, 8); err != nil {
		t.Fatal(err)
	}
	hold := " /v1/holds/" + idA
	const ambiguous = "accounts 1 and 1001 each have a hold with this id; specify the payer with the query parameter from"
	want("", "GET"+hold, "", 409, ambiguous)
	want("", "PUT"+hold+"/release", "", 409, ambiguous)
	want("", "PUT"+hold+"/captures/late", one, 409, `"code":"hold_ambiguous"`)
	want("", "PUT"+hold, first, 200, `"from":"1","to":"2"`)
	want("", "PUT"+hold+"/captures/early", one, 200, early)
	want("", "PUT"+hold+"/captures/late?from=1001", one, 200, `"from":"1001","to":"1002"`)
	want("", "DELETE"+hold+"/text", "", 200, `"from":"1"`)
	want("", "DELETE /v1/transfers/"+idA, "", 404, codeNoTransfer)

	// An owner sees one hold, and cannot detect the other.
	want("owner2", "GET"+hold, "", 200, `"from":"1","to":"2"`)
	want("owner3", "GET"+hold, "", 404, codeNoHold)
	for _, payer := range []string{"1001", "1003", "missing:eur"} {
		want("owner2", "GET"+hold+"?from="+payer, "", 404, "there is no hold "+idA+" on account "+payer)
	}
	want("owner2", "PUT"+hold+"/captures/a?from=1001", one, 422, `"code":"no_hold"`)
	want("owner1002", "PUT"+hold+"/captures/b", `{"amount":"2","release_rest":true}`, 200, `"from":"1001","to":"1002"`)
	want("", "GET"+hold+"?from=1001", "", 200, `"status":"ended"`)
	want("", "GET"+hold+"?from=1", "", 200, `"status":"held"`)
	want("", "PUT"+hold+"/release?from=1", "", 200, `"status":"ended","from":"1"`)

	want("", "PUT /v1/holds/h", first, 200, "")
	want("", "PUT /v1/holds/h", second, 409, codeIDConflict)
}
