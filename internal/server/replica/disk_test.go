package replica

import (
	"slices"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

const gib = 1 << 30

// setFreeSpace makes servers report that free bytes are left on a disk of 10 GiB.
func (b *bank) setFreeSpace(free uint64, servers ...shard.ServerID) {
	for _, s := range servers {
		b.replicas[s].Group.SetDisk(free, 10*gib)
	}
	b.settle()
}

// A shard refuses new work unless a majority of its servers is up and has disk space. It still
// finishes prepared transfers, answers retries and revokes tokens.
func TestFullDisksRefuseOnlyNewWork(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	one, other := lead%3+1, (lead+1)%3+1
	b.transfer(record(1, 1, 2, 3))
	for _, s := range []shard.ID{1, 2} { // the client never finishes this transfer
		b.prepare(s, record(2, 3, 1003, 4))
	}
	takes := func(n byte, when string, want bool) {
		t.Helper()
		r := b.transfer(record(n, 1, 2, 1))
		if taken := r.Status == wire.StatusOK; taken != want || !taken && !strings.Contains(r.Text, "has only 400 of 10240 MiB free on its disk: free some space") {
			t.Errorf("a transfer %s: %s: %q", when, resultText(r), r.Text)
		}
	}
	b.setFreeSpace(400<<20, lead)
	takes(3, "while only the leader's disk is nearly full", true)
	b.kill(other)
	b.tick(60)
	takes(4, "while the leader is needed for the majority", false)
	b.start(other)
	b.tick(20)
	takes(4, "when another server is back", true)
	b.setFreeSpace(400<<20, one)
	takes(5, "while two disks are nearly full", false)

	if r := b.prepare(1, record(6, 1, 1001, 1)); r.Status != wire.StatusBusy {
		t.Errorf("a PREPARE: %s", resultText(r))
	}
	opening := ledger.Opening{Name: "a:eur", Currency: 1}.Change()
	if r := b.ask(lead, &wire.ChangeRequest{Changes: []ledger.Change{opening}}); r.Status != wire.StatusBusy {
		t.Errorf("an opening: %s", resultText(r))
	}
	revocation := ledger.Revocation{Token: "x", Until: 1}.Change()
	if r := b.ask(lead, &wire.ChangeRequest{Changes: []ledger.Change{revocation}}); r.Status != wire.StatusOK {
		t.Errorf("a revocation: %s %q", resultText(r), r.Text)
	}
	known := &wire.TransferRequest{Records: []ledger.Record{record(1, 1, 2, 3)}, Again: true}
	if r := b.ask(lead, known); r.Status != wire.StatusOK {
		t.Errorf("a transfer that is known: %s %q", resultText(r), r.Text)
	}
	b.tick(200)
	b.wantBalances(map[shard.Account]string{3: "6", 1003: "14"})

	b.setFreeSpace(gib, one)
	b.tick(3 * 40) // until the server's report of a full disk expires
	takes(5, "when a majority has room again", true)
	b.wantConsistent()
}

// Every replica counts each outcome once. Retries and log replays are not counted.
func TestOutcomesAreCountedOnce(t *testing.T) {
	b := newBank(t).boot()
	b.transfer(record(1, 1, 2, 3))
	b.transfer(record(1, 1, 2, 3)) // a retry
	b.transfer(record(2, 1, 2, 99))
	b.prepare(1, record(3, 3, 1003, 4))
	b.prepare(2, record(3, 3, 1003, 4))
	b.tick(200)
	want := []OutcomeCount{{Outcome: "committed", Count: 1}, {Outcome: "aborted", Reason: "insufficient_funds", Count: 1}, {Cross: true, Outcome: "committed", Count: 1}}
	for s := shard.ServerID(1); s <= 3; s++ {
		if got := b.replicas[s].Metrics().Outcomes; !slices.Equal(got, want) {
			t.Errorf("server %s: %+v, want %+v", s, got, want)
		}
	}
	b.kill(1)
	b.start(1)
	b.tick(20)
	if f := b.replicas[1].Metrics(); f.Applied == 0 || slices.ContainsFunc(f.Outcomes, func(e OutcomeCount) bool { return e.Count > 0 }) {
		t.Errorf("after a replay up to %d: %+v", f.Applied, f.Outcomes)
	}
}
