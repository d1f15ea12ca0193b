package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/lab/fixtures/sessiontest"
)

func TestRefusalWording(t *testing.T) {
	bank, stop := sessiontest.Serve()
	t.Cleanup(stop)
	api := newAPI(clientOf(t, bank))
	open := func(name string) {
		wantOK(t, api, "PUT /v1/accounts/"+name, `{"currency":"EUR"}`)
	}
	pay := func(id, from, to string, status int, detail string) {
		t.Helper()
		order := fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":"1"}]}`, from, to)
		got, text, p := send(t, api, request("PUT", "/v1/transfers/"+id, order))
		require.Equal(t, status, got, "%s, %s -> %s: %s", id, from, to, text)
		if p != nil {
			require.Contains(t, p.Detail, detail, "%s, %s -> %s", id, from, to)
			require.LessOrEqual(t, strings.Count(p.Detail, "new id"), 1, "%s, %s -> %s", id, from, to)
		}
	}
	open("emma:eur")
	pay("a", "@world", "emma:eur", 200, "")
	pay("a", "@world", "bob:eur", 409, "this id belongs to another transfer; a retry must have the same accounts, amount, effective date and overdraw; use a new id only")
	pay("b", "emma:eur", "bob:eur", 422, "bob:eur")
	open("bob:eur")
	pay("b", "emma:eur", "bob:eur", 422, "first used; use a new id to try again")
	pay("c", "emma:eur", "emma:eur", 422, "emma:eur cannot pay itself")
}

func TestLeaderlessClusterAffectsNamedAccounts(t *testing.T) {
	status := client.Status{Shards: []client.ShardStatus{{Cluster: "C2", First: "1001", Last: "2000"}}}
	const want = "C2 has no leader: its named accounts and accounts 1001 to 2000 cannot be used"
	if _, text, _ := send(t, newAPI(withStatus{newBank(t), status}), request("GET", "/v1/status", "")); !strings.Contains(text, want) {
		t.Errorf("got %s, want %q", text, want)
	}
}
