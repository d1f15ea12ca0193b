package clienthook_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
	"raftbank/lab/fixtures/sessiontest"
)

func record(id byte, from, to shard.Account) ledger.Record {
	return ledger.Transfer{ID: ledger.TransferID{id}, Debit: from, Credit: to, Amount: ledger.Units(1)}.Record()
}

func TestLatePrepareOfACancelledIDIsRefused(t *testing.T) {
	bank, stop := sessiontest.Serve()
	defer stop()
	late := record(1, 1, 1001)
	for _, server := range bank.Topology.Servers() {
		bank.Handle(server.ID, &wire.CancelRequest{IDs: []ledger.TransferID{late.ID()}})
	}
	a, err := clienthook.SendLatePrepare(t.Context(), bank.Topology, late)
	require.NoError(t, err)
	require.Equal(t, shard.ID(2), a.Shard)
	require.Equal(t, ledger.Aborted, a.State)
	require.Equal(t, ledger.ReasonCancelled, a.Reason)
}

func TestForgedCertificatesDoNotFinishATransfer(t *testing.T) {
	bank, stop := sessiontest.Serve()
	defer stop()
	r := record(2, 1, 1001)
	report, err := clienthook.Lie(t.Context(), bank.Topology, r)
	require.NoError(t, err)
	require.Len(t, report.After, 2)

	// The forged blocks name the right bank and key, so only their signature is wrong.
	require.Equal(t, bank.Keys.Bank, report.Bank)
	seen := txn.Block{Bank: report.Bank, KeyID: bank.Keys.Keys[0].ID}
	lie := clienthook.Forged(seen, []shard.ID{1}, []ledger.Record{r}, ledger.FactYes)
	require.ErrorIs(t, bank.Keys.Verify(&lie[0]), txn.ErrForged)

	// Both shards stay prepared.
	for i := range report.After {
		require.Equal(t, ledger.Prepared, report.Prepared[i].State)
		require.Equal(t, ledger.Prepared, report.After[i].State)
	}

	// The hooks refuse what they cannot do.
	_, err = clienthook.Lie(t.Context(), bank.Topology, record(3, 1, 2))
	require.Error(t, err, "Lie accepted a single-shard transfer")
	err = clienthook.Fault(t.Context(), bank.Topology, 1, transport.Faults{})
	require.Error(t, err, "a server without faults took one")
}
