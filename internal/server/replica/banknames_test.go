package replica

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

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
		recorded := b.replicas[s.ID].state.BankAccounts()
		require.True(b.t, slices.Equal(want, recorded), "server %s has recorded %q, want %q", s.ID, recorded, want)
	}
}

func TestOtherBankNamesAreRefused(t *testing.T) {
	b := newBank(t)
	b.topology.BankAccounts = []string{"@tax", "@escrow"}
	b.boot().wantNames("@tax", "@escrow")

	// With any other list, each server stops and names the right one.
	for _, names := range [][]string{{"@escrow", "@tax"}, {"@vat", "@escrow"}, {"@tax"}, nil, {"@tax", "@escrow", "@vat"}} {
		b.restartWith(names...)
		b.tick(1)
		for _, s := range b.topology.Cluster(1).Servers {
			err := b.fatal[s.ID]
			require.ErrorIs(t, err, shard.ErrOtherBankAccounts, "server %s with %q", s.ID, names)
			require.ErrorContains(t, err, `set bank_accounts = ["@tax", "@escrow"]`, "server %s with %q", s.ID, names)
		}
	}

	// With the original list, they start again.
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

	// The first row, GENESIS, is in the same entry as the last name.
	state := b.replicas[1].state
	require.Equal(t, state.Rows(state.RowCount()-1, 1)[0].Index, state.Rows(0, 1)[0].Index)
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
		require.Equal(t, wire.StatusOK, r.Status, "raising the level to %d", level)
		require.Len(t, r.Results, 1, "raising the level to %d", level)
		b.tick(3)
	}

	// Below LevelNames, the bank knows only the number of names.
	raise(ledger.LevelFacts)
	b.wantNames()
	shorten := func(want string) {
		b.restartWith("@escrow")
		b.tick(1)
		err := b.fatal[1]
		require.ErrorContains(t, err, want)
		b.restartWith("@tax", "@escrow")
		b.waitLeaders(1)
	}
	shorten("bank_accounts is 1, but C1 was created with 2")

	// Raising the level records the names themselves.
	before, _ := b.replicas[1].state.Applied()
	raise(ledger.LevelNames)
	b.wantNames("@tax", "@escrow")
	shorten(`set bank_accounts = ["@tax", "@escrow"]`)

	// The servers forget that the names are committed, and restart with a sorted list.
	for _, s := range b.topology.Cluster(1).Servers {
		hs, _, _ := b.logs[s.ID].InitialState()
		hs.Commit = &before
		require.NoError(t, b.logs[s.ID].SetHardState(hs))
	}
	b.restartWith("@escrow", "@tax")
	var payment uint64

	// Send a payment during the new leader's first message, before it has applied its log.
	b.drop = func(l envelope) bool {
		if r := b.replicas[l.from]; payment == 0 && r != nil && r.lead.participant != nil {
			payment = b.call(l.from, transferOf(transfer{id: 1, from: 1, to: shard.Exchange + 1, amount: 1}.record()))
		}
		return false
	}
	b.tick(200)

	// The payment is refused, and a server stops.
	r := b.onlyReply(payment)
	require.Equal(t, wire.StatusBusy, r.Status)
	require.NotEmpty(t, b.fatal)

	// With the original list, the cluster works again, and no money has moved.
	b.restartWith("@tax", "@escrow")
	b.waitLeaders(1)
	raise(ledger.LevelNames)
	b.wantNames("@tax", "@escrow")
	b.wantBalances(map[shard.Account]string{1: "10"})
}
