package httpapi

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/opsapi"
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
	pay("a", "@world", "bob:eur", 409, "this id belongs to another transfer; a retry must have the same accounts, amount, conditions, effective date, overdraw and force; use a new id only")
	pay("b", "emma:eur", "bob:eur", 422, "bob:eur")
	open("bob:eur")
	pay("b", "emma:eur", "bob:eur", 422, "first used; use a new id to try again")
	pay("c", "emma:eur", "emma:eur", 422, "emma:eur cannot pay itself")

	// The second cluster records the conflict, so a repeat finds it as an earlier refusal.
	pay("d", "1", "2", 200, "")
	pay("d", "2", "1001", 409, "a retry must have the same accounts")
	pay("d", "2", "1001", 409, "a retry must have the same accounts")
}

// patientBank ignores the deadlines of look-ups, so that a slow machine gets the same answers.
type patientBank struct {
	*opsclient.Client
	lookUps *atomic.Int64
}

func (b patientBank) LookUp(ctx context.Context, ts []client.Transfer) ([]client.Known, error) {
	b.lookUps.Add(1)
	return b.Client.LookUp(context.WithoutCancel(ctx), ts)
}

func TestRefusalNamesTheRetryThatHasPaid(t *testing.T) {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	c := patientBank{clientOf(t, served), new(atomic.Int64)}
	api := newAPI(c)
	parts := func(to, amount string) string {
		return fmt.Sprintf(`"parts":[{"from":"1","to":%q,"amount":%q}]}`, to, amount)
	}

	// A payment and a cluster's first refusal need no look-up.
	send(t, api, request("PUT", "/v1/transfers/paid", "{"+parts("2", "1")))
	send(t, api, request("PUT", "/v1/transfers/poor", "{"+parts("2", "1000")))
	require.Zero(t, c.lookUps.Load())

	for id, line := range map[string]string{"funds": parts("2", "1000"), "typo": parts("bne:eur", "1"), "itself": parts("1", "1")} {
		// The line is refused, and its retry pays as that of --retry does.
		put := func(line string) *Problem {
			_, _, p := send(t, api, request("PUT", "/v1/transfers/"+id, "{"+line))
			require.NotNil(t, p, id)
			return p
		}
		before := put(line)
		require.NotContains(t, before.Detail, "a retry has", id)
		first, err := client.TransferID(id)
		require.NoError(t, err)
		retry := bank.Attempt{First: first, Number: 1}.ID()
		_, err = c.Cancel(t.Context(), first)
		require.NoError(t, err, id)
		_, err = c.Transfer(t.Context(), client.Transfer{ID: retry, From: 1, To: 2, Amount: client.Units(1)})
		require.NoError(t, err, id)

		// The code stays, but the caller must not try again.
		after := put(line)
		require.Contains(t, after.Detail, retry.String(), id)
		require.NotContains(t, after.Detail, "new id", id)
		require.Equal(t, before.Code, after.Code, id)
		require.Equal(t, "new_id", before.Retry, id)
		require.Equal(t, "no", after.Retry, id)

		// The corrected line and a batch get them too.
		require.Contains(t, put(parts("2", "1")).Detail, retry.String(), id)
		_, text, _ := send(t, api, request("POST", "/v1/batches", fmt.Sprintf(`{"id":%q,%s`, id, line)))
		require.Contains(t, text, retry.String(), id)
	}
}

func TestLeaderlessClusterAffectsNamedAccounts(t *testing.T) {
	status := opsapi.Status{Shards: []opsapi.ShardStatus{{Cluster: "C2", First: "1001", Last: "2000"}}}
	const want = "C2 has no leader: its named accounts and accounts 1001 to 2000 cannot be used"
	if _, text, _ := send(t, newAPI(withStatus{newBank(t), status}), request("GET", "/v1/status", "")); !strings.Contains(text, want) {
		t.Errorf("got %s, want %q", text, want)
	}
}
