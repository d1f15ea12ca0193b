package replica

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// A FINISH in the log commits prepared transfers, and records the facts (the participants' votes)
// that justify this. It lists the transfers as runs of consecutive history rows. From
// ledger.LevelCorrections on, a run with the same facts as the previous run omits them and sets
// SameFacts, which keeps the log small.

// payWithText pays three times from C1 to C2 in one batch, and returns how many copies of the facts
// the FINISH in C1's log contains. Each payment's text takes an extra row, so the votes are not in
// consecutive rows, and each payment becomes a separate run.
func (b *bank) payWithText(firstID byte) (logged int) {
	m := &wire.PrepareRequest{}
	for i := range byte(3) {
		op := ledger.Operation{transfer{id: firstID + i, from: 1, to: 1001, amount: 1}.record()}.WithText("text")
		m.Records = append(m.Records, op...)
		m.Digests = append(m.Digests, op.Digest())
	}
	other := *m
	b.ask(b.leader(1), m)
	log := b.logs[b.leader(1)]
	before, _ := log.LastIndex()
	b.ask(b.leader(1), &wire.FinishRequest{Blocks: b.ask(b.leader(2), &other).Blocks})
	b.tick(5)
	entries, err := log.Entries(before+1, before+2, math.MaxUint64)
	require.NoError(b.t, err)
	e, err := ledger.DecodeEntry(entries[0].GetData())
	require.NoError(b.t, err)
	for _, run := range e.Commands[0].Votes {
		if !run.SameFacts {
			logged++
		}
	}
	return logged
}

// Until the format level is raised, every run must have its own facts, because a follower of an
// older release cannot decode SameFacts.
func TestOmittingRepeatedFactsNeedsTheUpgrade(t *testing.T) {
	b := newBank(t)
	for id := range shard.ID(3) {
		b.startFromOldLogs(id + 1)
	}
	b.waitLeaders()
	b.tick(20)
	for _, step := range []struct {
		level uint32
		want  int
	}{{ledger.LevelNames, 3}, {ledger.LevelCorrections, 1}} {
		b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{ledger.RaiseLevel(step.level)}})
		require.Equal(t, step.want, b.payWithText(byte(10*step.level)), "level %d", step.level)
	}
	b.wantBalances(map[shard.Account]string{1: "4"})
}

func TestOneWrongDigestRefusesTheWholePrepare(t *testing.T) {
	b := newBank(t).boot()
	m := prepareOf(transfer{id: 1, from: 1, to: 1001, amount: 1}.record())
	m.Records = append(m.Records, transfer{id: 2, from: 1, to: 1001, amount: 1}.record())
	m.Digests = append(m.Digests, m.Digests[0])
	r := b.ask(b.leader(1), m)
	require.Equal(t, wire.StatusBadRequest, r.Status)
	require.Contains(t, r.Text, id(2).String()+": digest does not match")
	b.wantBalances(map[shard.Account]string{1: "10"})
}
