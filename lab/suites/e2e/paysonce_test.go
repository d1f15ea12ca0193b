//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestAnIDPaysOnce sends deposits again under their ids, with a payee on another cluster. The two
// payments then share no cluster, so only the id check can refuse the second.
func TestAnIDPaysOnce(t *testing.T) {
	for name, scene := range map[string]func(*testing.T, *depositBank){
		"two client servers race": raceDeposits,
		"during an election":      correctDuringAnElection,
		"during an outage":        correctDuringAnOutage,
	} {
		t.Run(name, func(t *testing.T) {
			b := &depositBank{bank: newBank(t)}
			b.front = b.startClientServer(b.Ports[0])
			scene(t, b)

			// Together, the two payees have received 1 for each id.
			received := 0
			for _, payee := range []string{payeeOnC1, payeeOnC2} {
				received += int(number(b.front.insist("GET", "accounts/"+payee, "").Balance) - b.Topology.OpeningBalance)
			}
			require.Equal(t, b.ids, received)
		})
	}
}

const (
	payeeOnC1 = "1"
	payeeOnC2 = "1001"
)

func raceDeposits(t *testing.T, b *depositBank) {
	other := b.startClientServer(b.Ports[1])
	for _, id := range b.newIDs(40) {
		var first, second httpAnswer
		var both sync.WaitGroup
		both.Go(func() { first = b.front.deposit(id, payeeOnC1) })
		both.Go(func() { second = other.deposit(id, payeeOnC2) })
		both.Wait()
		require.ElementsMatch(t, []string{"committed", "id_conflict"}, []string{first.outcome(), second.outcome()}, id)
	}
}

func correctDuringAnElection(t *testing.T, b *depositBank) {
	ids := b.depositOnC1(40)
	leader, err := b.Leader(1, 0)
	require.NoError(t, err)
	require.NoError(t, b.Kill(leader))
	requireConflicts(t, b.startCorrections(ids)())
}

func correctDuringAnOutage(t *testing.T, b *depositBank) {
	// C2 records a payment and a hold, and then C1 loses its majority.
	ids := b.depositOnC1(10)
	const hold = `{"from":"1003","to":"1004","amount":"2","expires_at":"2099-01-01T00:00:00Z"}`
	const capture = `{"amount":"1"}`
	require.Equal(t, "committed", b.front.deposit("recorded", "1002").outcome())
	b.front.requireOK(t, "PUT", "holds/before", hold)
	require.NoError(t, b.Kill(1, 2))
	corrections := b.startCorrections(ids)

	// A payment within C2 waits for C1, whether it is a transfer or a capture.
	b.untilText(`raftbank_client_cluster_down{shard="C1"} 1`, func() string { return fetch(b.front.url + "/metrics") })
	requireWaitsForC1(t, b.front.send("PUT", "transfers/refused", depositBody("1005")))
	requireWaitsForC1(t, b.front.send("PUT", "holds/before/captures/part", capture))
	require.Equal(t, "ok", strings.TrimSpace(fetch(b.front.url+"/readyz")))

	// A retry gets its recorded outcome, and a generated id pays.
	require.Equal(t, "committed", b.front.deposit("recorded", "1002").outcome())
	b.want(0, "transfer 1006 1007 1")
	b.want(0, "transfer 1006 2007 1")

	// Holds, freezes and reads go on.
	b.front.requireOK(t, "PUT", "holds/during", hold)
	b.front.requireOK(t, "PUT", "holds/during/release", "")
	b.front.requireOK(t, "PATCH", "accounts/1008", `{"version":0,"state":"frozen"}`)
	require.Equal(t, "frozen", b.front.requireOK(t, "GET", "accounts/1008", "").State)

	// C1 returns, and refuses the corrections.
	require.NoError(t, b.Start(1, 2))
	requireConflicts(t, corrections())

	// The 503s have paid nothing, and have used up no id. Even another payment can take one.
	require.Equal(t, "10", b.front.requireOK(t, "GET", "accounts/1005", "").Balance)
	require.Equal(t, "committed", b.front.deposit("refused", "1009").outcome())
	b.front.requireOK(t, "PUT", "holds/before/captures/part", capture)
	require.Equal(t, "11", b.front.requireOK(t, "GET", "accounts/1004", "").Balance)
}

func requireWaitsForC1(t *testing.T, a httpAnswer) {
	t.Helper()
	require.Equal(t, http.StatusServiceUnavailable, a.status, a.body)
	require.Equal(t, "unavailable", a.Code)
	require.Equal(t, "same_id", a.Retry)
	require.Contains(t, a.Detail, "cannot check whether the id is in use")
	require.Contains(t, a.Detail, "C1")
	require.Equal(t, "true", a.header.Get("Raftbank-Unready"))
}

func requireConflicts(t *testing.T, outcomes []string) {
	t.Helper()
	require.NotEmpty(t, outcomes)
	require.Equal(t, slices.Repeat([]string{"id_conflict"}, len(outcomes)), outcomes)
}

// depositBank is the default bank with a client server.
type depositBank struct {
	*bank
	front clientServer
	ids   int // of deposits to payeeOnC1 or payeeOnC2
}

func (b *depositBank) newIDs(n int) (ids []string) {
	for range n {
		b.ids++
		ids = append(ids, fmt.Sprint("deposit-", b.ids))
	}
	return ids
}

// depositOnC1 pays payeeOnC1 under new ids, and returns them.
func (b *depositBank) depositOnC1(n int) []string {
	ids := b.newIDs(n)
	for _, id := range ids {
		require.Equal(b.t, "committed", b.front.deposit(id, payeeOnC1).outcome())
	}
	return ids
}

// startCorrections pays payeeOnC2 under each id. wait returns the outcomes.
func (b *depositBank) startCorrections(ids []string) (wait func() []string) {
	outcomes := make([]string, len(ids))
	var callers sync.WaitGroup
	pace := time.Tick(20 * time.Millisecond) // spreads the load over an election
	for i, id := range ids {
		callers.Go(func() { outcomes[i] = b.front.deposit(id, payeeOnC2).outcome() })
		<-pace
	}
	return func() []string {
		callers.Wait()
		return outcomes
	}
}

func depositBody(payee string) string {
	return fmt.Sprintf(`{"parts":[{"from":"@world","to":%q,"amount":"1"}]}`, payee)
}

// deposit pays 1 from @world, and retries until that has an outcome.
func (s clientServer) deposit(id, payee string) httpAnswer {
	return s.insist("PUT", "transfers/"+id, depositBody(payee))
}
