package clienthook_test

import (
	"errors"
	"testing"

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
	if err != nil || a.Shard != 2 || a.State != ledger.Aborted || a.Reason != ledger.ReasonCancelled {
		t.Errorf("late copy: %+v, %v", a, err)
	}
}

func TestForgedCertificatesDoNotFinishATransfer(t *testing.T) {
	bank, stop := sessiontest.Serve()
	defer stop()
	r := record(2, 1, 1001)
	report, err := clienthook.Lie(t.Context(), bank.Topology, r)
	if err != nil || len(report.After) != 2 {
		t.Fatal(report, err)
	}
	if report.Bank != bank.Keys.Bank {
		t.Errorf("the forged blocks name bank %x, want %x", report.Bank, bank.Keys.Bank)
	}
	seen := txn.Block{Bank: report.Bank, KeyID: bank.Keys.Keys[0].ID}
	lie := clienthook.Forged(seen, []shard.ID{1}, []ledger.Record{r}, ledger.FactYes)
	if err := bank.Keys.Verify(&lie[0]); !errors.Is(err, txn.ErrForged) {
		t.Errorf("a forged block is refused with %v, want %v", err, txn.ErrForged)
	}
	for i := range report.After {
		if report.Prepared[i].State != ledger.Prepared || report.After[i].State != ledger.Prepared {
			t.Errorf("%s: before %s, after the forged blocks %s, want prepared", report.After[i].Shard, report.Prepared[i].State, report.After[i].State)
		}
	}
	if _, err := clienthook.Lie(t.Context(), bank.Topology, record(3, 1, 2)); err == nil {
		t.Error("Lie accepted a single-shard transfer")
	}
	if err := clienthook.Fault(t.Context(), bank.Topology, 1, transport.Faults{}); err == nil {
		t.Error("a server without faults took one")
	}
}
