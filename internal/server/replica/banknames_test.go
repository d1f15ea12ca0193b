package replica

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// restartWith restarts the servers of C1 with the given names as their bank_accounts setting.
func (b *bank) restartWith(names ...string) {
	edited := *b.topology
	edited.BankAccounts = names
	b.topology = &edited
	clear(b.fatal)
	for _, s := range b.topology.Cluster(1).Servers {
		b.start(s.ID)
	}
}

// wantNames checks what the servers of C1 have recorded.
func (b *bank) wantNames(want ...string) {
	b.t.Helper()
	for _, s := range b.topology.Cluster(1).Servers {
		if got := b.replicas[s.ID].state.BankAccounts(); !slices.Equal(got, want) {
			b.t.Errorf("server %s has recorded %q, want %q", s.ID, got, want)
		}
	}
}

func TestOtherBankNamesAreRefused(t *testing.T) {
	b := newBank(t)
	b.topology.BankAccounts = []string{"@tax", "@escrow"}
	b.boot().wantNames("@tax", "@escrow")
	for _, names := range [][]string{{"@escrow", "@tax"}, {"@vat", "@escrow"}, {"@tax"}, nil, {"@tax", "@escrow", "@vat"}} {
		b.restartWith(names...)
		b.tick(1)
		for _, s := range b.topology.Cluster(1).Servers {
			if err := b.fatal[s.ID]; !errors.Is(err, shard.ErrOtherBankAccounts) || !strings.Contains(err.Error(), `set bank_accounts = ["@tax", "@escrow"]`) {
				t.Errorf("server %s with %q: %v", s.ID, names, err)
			}
		}
	}
	b.restartWith("@tax", "@escrow")
	b.waitLeaders()
	b.wantNames("@tax", "@escrow")
}

// TestLongestListIsFoundedAtOnce: no payment can come between GENESIS and the names.
func TestLongestListIsFoundedAtOnce(t *testing.T) {
	b := newBank(t)
	for i := range shard.MaxBankAccounts {
		b.topology.BankAccounts = append(b.topology.BankAccounts, fmt.Sprintf("@a%063d", i))
	}
	b.boot().wantNames(b.topology.BankAccounts...)
	state := b.replicas[1].state
	if first, last := state.Rows(0, 1)[0], state.Rows(state.RowCount()-1, 1)[0]; first.Index != last.Index {
		t.Errorf("GENESIS is in entry %d, but the last name in entry %d", first.Index, last.Index)
	}
}

// TestUpgradeRecordsBankNames also restarts the cluster with a sorted list before any server knows
// that the names are committed. Its next leader must accept no payment.
func TestUpgradeRecordsBankNames(t *testing.T) {
	b := newBank(t)
	b.topology.BankAccounts = []string{"@tax", "@escrow"}
	b.startFromOldLogs(1)
	b.waitLeaders(1)
	raise := func(level uint32) {
		r := b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{ledger.RaiseLevel(level)}})
		if r.Status != wire.StatusOK || len(r.Results) != 1 {
			t.Fatalf("raising the level to %d: %+v", level, r)
		}
		b.tick(3)
	}
	raise(ledger.LevelFacts)
	b.wantNames()
	shorten := func(want string) {
		b.restartWith("@escrow")
		b.tick(1)
		if err := b.fatal[1]; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a shorter list: %v, want %q", err, want)
		}
		b.restartWith("@tax", "@escrow")
		b.waitLeaders(1)
	}
	shorten("bank_accounts is 1, but C1 was created with 2")
	before, _ := b.replicas[1].state.Applied()
	raise(ledger.LevelNames)
	b.wantNames("@tax", "@escrow")
	shorten(`set bank_accounts = ["@tax", "@escrow"]`)

	for _, s := range b.topology.Cluster(1).Servers {
		hs, _, _ := b.logs[s.ID].InitialState()
		hs.Commit = &before
		if err := b.logs[s.ID].SetHardState(hs); err != nil {
			t.Fatal(err)
		}
	}
	b.restartWith("@escrow", "@tax")
	var payment uint64
	// Send a payment during the new leader's first message, before it has applied its log.
	b.drop = func(l envelope) bool {
		if r := b.replicas[l.from]; payment == 0 && r != nil && r.lead.participant != nil {
			payment = b.call(l.from, &wire.TransferRequest{Records: []ledger.Record{record(1, 1, shard.Exchange+1, 1)}})
		}
		return false
	}
	b.tick(200)
	if r := b.onlyReply(payment); r.Status != wire.StatusBusy || len(b.fatal) == 0 {
		t.Errorf("a payment under the sorted list has status %d, and %d servers have stopped", r.Status, len(b.fatal))
	}

	b.restartWith("@tax", "@escrow")
	b.waitLeaders(1)
	raise(ledger.LevelNames)
	b.wantNames("@tax", "@escrow")
	b.wantBalances(map[shard.Account]string{1: "10"})
}
