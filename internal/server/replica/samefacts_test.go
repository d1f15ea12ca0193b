package replica

import (
	"math"
	"strings"
	"testing"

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
		op := ledger.Operation{record(firstID+i, 1, 1001, 1)}.WithText("text")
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
	if err != nil {
		b.t.Fatal(err)
	}
	e, err := ledger.DecodeEntry(entries[0].GetData())
	if err != nil {
		b.t.Fatal(err)
	}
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
		if got := b.payWithText(byte(10 * step.level)); got != step.want {
			t.Errorf("level %d: the facts are logged %d times, want %d", step.level, got, step.want)
		}
	}
	b.wantBalances(map[shard.Account]string{1: "4"})
}

func TestOneWrongDigestRefusesTheWholePrepare(t *testing.T) {
	b := newBank(t).boot()
	m := prepareOf(record(1, 1, 1001, 1))
	m.Records = append(m.Records, record(2, 1, 1001, 1))
	m.Digests = append(m.Digests, m.Digests[0])
	r := b.ask(b.leader(1), m)
	if r.Status != wire.StatusBadRequest || !strings.Contains(r.Text, id(2).String()+": digest does not match") {
		t.Errorf("got %s, want StatusBadRequest for the digest of transfer 2", resultText(r))
	}
	b.wantBalances(map[shard.Account]string{1: "10"})
}
