//go:build upgrade

package upgrade

import (
	"fmt"
	"math/big"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/lab/fixtures/process"
)

// Neither the last release nor this version may pay a request with a condition before upgrade finish.
func TestConditionsWaitForTheUpgrade(t *testing.T) {
	u := lastRelease(t, nil)
	lacksLevel := u.Status().Cluster(1).Servers[0].MaxLevel < ledger.LevelConditions
	unmet := client.Transfer{ID: client.NewID(), From: 1, To: 2, Amount: client.Units(1), Conditions: []client.Condition{{Account: 1, Max: "0"}}}
	records := ledger.Operation{ledger.Transfer{ID: ledger.TransferID(unmet.ID), Debit: 1, Credit: 2, Amount: ledger.Units(1)}.Record()}
	records = records.WithConditions([]ledger.Condition{{Account: 1, Max: new(big.Int)}})
	checkRefusals := func() {
		_, err := u.Client.Transfer(t.Context(), unmet)
		require.ErrorContains(t, err, "conditions are possible only after an upgrade")

		// The leader rejects the records too, if a client sends them anyway.
		request := &wire.TransferRequest{Request: 1, Shard: 1, Placement: shard.FirstVersion, Records: records}
		_, err = process.Await(runBound, "the leader rejects the request", func() (bool, string) {
			leader, err := u.Leader(1, 0)
			require.NoError(t, err)
			reply, err := clienthook.Ask(t.Context(), u.Topology.Cluster(1).Servers[leader-1].Addr, request)
			return err == nil && reply.Status == wire.StatusBadRequest, fmt.Sprint(reply, err)
		})
		require.NoError(t, err)
	}
	if lacksLevel {
		checkRefusals()
	}
	u.restartAll(u.new)
	if lacksLevel {
		checkRefusals()
	}

	// The id is still unused, so the condition decides.
	u.run(0, "upgrade finish")
	_, err := u.Client.Transfer(t.Context(), unmet)
	require.ErrorIs(t, err, client.ErrConditionFailed)

	// A restore replays a payment between clusters, and keeps both outcomes.
	met := client.Transfer{ID: client.NewID(), From: 1, To: 1001, Amount: client.Units(1), Conditions: []client.Condition{{Account: 1001, Min: "10", Max: "10"}}}
	_, err = u.Client.Transfer(t.Context(), met)
	require.NoError(t, err)
	u.restoreFromBackup()
	u.run(0, "get-transfer -o json "+met.ID.String(), `"outcome":"committed"`)
	u.run(0, "balance 1001 -o json", `"balance":"11"`)
	u.run(0, "check conservation")
}
