package replica

import (
	"errors"
	"strings"
	"testing"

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
		if err := b.logs[s.ID].Append(&raftpb.HardState{Term: new(uint64(1)), Vote: new(uint64(0)), Commit: new(uint64(0))},
			[]*raftpb.Entry{{Term: new(uint64(1)), Index: new(uint64(1))}, {Term: new(uint64(1)), Index: new(uint64(2)), Data: data}}, true); err != nil {
			b.t.Fatal(err)
		}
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
	if m := b.replicas[b.leader(1)].state.Marks(); m != (ledger.Marks{}) {
		t.Fatalf("an old bank has marks: %+v", m)
	}
	backup := ledger.Backup{Cut: 1, TimeNs: 1}.Change()
	for _, x := range []struct {
		change ledger.Change
		want   string // part of the refusal's text; empty if the change is accepted
	}{
		{backup, "raftbank upgrade finish"}, {ledger.RaiseLevel(ledger.LevelMarks), ""},
		{ledger.RefuseID(id(1), ledger.ReasonNoAccount), "raftbank upgrade finish"}, {ledger.RaiseLevel(ledger.Level), ""},
		{ledger.RefuseID(id(1), ledger.ReasonNoAccount), "waiting for an answer from C2"}, // like any cancel
		{ledger.RaiseLevel(ledger.Level), ""}, {backup, ""},
		{ledger.RaiseLevel(ledger.Level + 1), "start the newer raftbank"},
	} {
		r := change(x.change)
		if (x.want == "") != (r.Status == wire.StatusOK) || !strings.Contains(r.Text, x.want) {
			t.Errorf("change %x: status %d %q, want %q", x.change, r.Status, r.Text, x.want)
		}
	}

	// A leader of a newer version would log that level. A server that applies the entry must stop.
	leader := b.leader(1)
	if err := b.replicas[leader].Group.Propose(ledger.EncodeEntry(&ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level + 1)}}}})); err != nil {
		t.Fatal(err)
	}
	b.settle()
	if !errors.As(b.fatal[leader], &ledger.NewerError{}) {
		t.Errorf("server %s goes on with a log that it cannot read: %v", leader, b.fatal[leader])
	}
}

// TestRecordKindWaitsForItsLevel: a follower of the older release would stop at an extension.
func TestRecordKindWaitsForItsLevel(t *testing.T) {
	b := newBank(t)
	b.startFromOldLogs(1)
	b.waitLeaders(1)
	extension := ledger.Transfer{ID: id(1), Debit: 1, UserData: ledger.MaxHoldEnd, Kind: ledger.KindExtend}.Record()
	for _, level := range []uint32{ledger.LevelMarks, ledger.LevelFacts} {
		b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{ledger.RaiseLevel(level)}})
		r := b.ask(b.leader(1), &wire.TransferRequest{Records: []ledger.Record{extension}})
		if taken := level == ledger.LevelFacts; (r.Status == wire.StatusOK) != taken || strings.Contains(r.Text, "raftbank upgrade finish") == taken {
			t.Errorf("at level %d: status %d %q", level, r.Status, r.Text)
		}
	}
}
