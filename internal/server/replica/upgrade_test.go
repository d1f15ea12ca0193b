package replica

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// startFromOldLogs starts a cluster from logs at the format level of version 0.1. They contain
// GENESIS, and their commit index is 0.
func (b *bank) startFromOldLogs(id shard.ID) {
	members := b.members(id)
	genesis := &ledger.Genesis{Bank: b.keys.Bank, Shard: id, Map: b.topology.Map(), Members: members, OpeningBalance: b.topology.OpeningBalance, BankAccounts: len(b.topology.BankNames())}
	data := ledger.EncodeEntry(&ledger.Entry{Proposer: members[0], Seq: 1, Commands: []ledger.Command{{Kind: ledger.CmdGenesis, Genesis: genesis}}})
	for _, s := range b.topology.Cluster(id).Servers {
		b.logs[s.ID] = newMemoryLog(members)
		err := b.logs[s.ID].Append(&raftpb.HardState{Term: new(uint64(1)), Vote: new(uint64(0)), Commit: new(uint64(0))},
			[]*raftpb.Entry{{Term: new(uint64(1)), Index: new(uint64(1))}, {Term: new(uint64(1)), Index: new(uint64(2)), Data: data}}, true)
		require.NoError(b.t, err)
		b.start(s.ID)
	}
}

// An old bank accepts a change only after its format level has been raised far enough. It refuses a
// level that this version does not know.
func TestChangesWaitForTheirFormatLevel(t *testing.T) {
	b := newBank(t)
	b.startFromOldLogs(1)
	b.waitLeaders(1)
	change := func(c ledger.Change) *wire.Reply {
		return b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{c}})
	}
	require.Zero(t, b.replicas[b.leader(1)].state.Marks(), "an old bank has marks")
	backup := ledger.Backup{Cut: 1, TimeNs: 1}.Change()
	for _, x := range []struct {
		change ledger.Change
		want   string // part of the refusal's text; empty if the change is accepted
	}{
		{backup, "raftbank upgrade finish"},
		{ledger.RaiseLevel(ledger.LevelMarks), ""},
		{ledger.RefuseID(id(1), ledger.ReasonNoAccount), "raftbank upgrade finish"},
		{ledger.RaiseLevel(ledger.Level), ""},
		{ledger.RefuseID(id(1), ledger.ReasonNoAccount), "waiting for an answer from C2"}, // like any cancel
		{ledger.RaiseLevel(ledger.Level), ""},
		{backup, ""},
		{ledger.RaiseLevel(ledger.Level + 1), "start the newer raftbank"},
	} {
		r := change(x.change)
		require.Equal(t, x.want == "", r.Status == wire.StatusOK, "change %x: %s", x.change, resultText(r))
		require.Contains(t, r.Text, x.want, "change %x", x.change)
	}

	// A leader of a newer version would log that level. A server that applies the entry must stop.
	leader := b.leader(1)
	err := b.replicas[leader].Group.Propose(ledger.EncodeEntry(&ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level + 1)}}}}))
	require.NoError(t, err)
	b.settle()
	require.ErrorAs(t, b.fatal[leader], &ledger.NewerError{})
}

// TestRecordKindWaitsForItsLevel: a follower of the older release would stop at an extension.
func TestRecordKindWaitsForItsLevel(t *testing.T) {
	b := newBank(t)
	b.startFromOldLogs(1)
	b.waitLeaders(1)
	extension := ledger.Transfer{ID: id(1), Debit: 1, UserData: ledger.MaxHoldEnd, Kind: ledger.KindExtend}.Record()
	for _, level := range []uint32{ledger.LevelMarks, ledger.LevelFacts} {
		b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{ledger.RaiseLevel(level)}})
		r := b.ask(b.leader(1), transferOf(extension))
		if level == ledger.LevelFacts {
			require.Equal(t, wire.StatusOK, r.Status)
			require.NotContains(t, r.Text, "raftbank upgrade finish")
		} else {
			require.NotEqual(t, wire.StatusOK, r.Status)
			require.Contains(t, r.Text, "raftbank upgrade finish")
		}
	}
}
