package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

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
	b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record())
	for _, s := range []shard.ID{1, 2} { // the client never finishes this transfer
		b.prepare(s, transfer{id: 2, from: 3, to: 1003, amount: 4}.record())
	}
	takes := func(n byte, when string, want bool) {
		t.Helper()
		r := b.transfer(transfer{id: n, from: 1, to: 2, amount: 1}.record())
		taken := r.Status == wire.StatusOK
		require.Equal(t, want, taken, "a transfer %s", when)
		if !taken {
			require.Contains(t, r.Text, "has only 400 of 10240 MiB free on its disk: free some space", "a transfer %s", when)
		}
	}

	// One nearly full disk matters only while the majority needs its server.
	b.setFreeSpace(400<<20, lead)
	takes(3, "while only the leader's disk is nearly full", true)
	b.kill(other)
	b.tick(60)
	takes(4, "while the leader is needed for the majority", false)
	b.start(other)
	b.tick(20)
	takes(4, "when another server is back", true)

	// With two of them, the shard refuses every kind of new work.
	b.setFreeSpace(400<<20, one)
	takes(5, "while two disks are nearly full", false)
	require.Equal(t, wire.StatusBusy, b.prepare(1, transfer{id: 6, from: 1, to: 1001, amount: 1}.record()).Status, "a PREPARE")
	opening := ledger.Opening{Name: "a:eur", Currency: 1}.Change()
	require.Equal(t, wire.StatusBusy, b.ask(lead, &wire.ChangeRequest{Changes: []ledger.Change{opening}}).Status, "an opening")

	// It still revokes a token, answers a retry, and finishes the prepared transfer.
	revocation := ledger.Revocation{Token: "x", Until: 1}.Change()
	require.Equal(t, wire.StatusOK, b.ask(lead, &wire.ChangeRequest{Changes: []ledger.Change{revocation}}).Status, "a revocation")
	known := &wire.TransferRequest{Records: []ledger.Record{transfer{id: 1, from: 1, to: 2, amount: 3}.record()}, Again: true}
	require.Equal(t, wire.StatusOK, b.ask(lead, known).Status, "a transfer that is known")
	b.tick(200)
	b.wantBalances(map[shard.Account]string{3: "6", 1003: "14"})

	// It accepts transfers again when space is freed.
	b.setFreeSpace(gib, one)
	b.tick(3 * 40) // until the server's report of a full disk expires
	takes(5, "when a majority has room again", true)
	b.wantConsistent()
}

// Every replica counts each outcome once. Retries and log replays are not counted.
func TestOutcomesAreCountedOnce(t *testing.T) {
	b := newBank(t).boot()
	b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record())
	b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record()) // a retry
	b.transfer(transfer{id: 2, from: 1, to: 2, amount: 99}.record())
	b.prepare(1, transfer{id: 3, from: 3, to: 1003, amount: 4}.record())
	b.prepare(2, transfer{id: 3, from: 3, to: 1003, amount: 4}.record())
	b.tick(200)
	want := []OutcomeCount{
		{Outcome: "committed", Count: 1},
		{Outcome: "aborted", Reason: "insufficient_funds", Count: 1},
		{Cross: true, Outcome: "committed", Count: 1},
	}
	for s := shard.ServerID(1); s <= 3; s++ {
		require.Equal(t, want, b.replicas[s].Metrics().Outcomes, "server %s", s)
	}

	// A restarted server replays its log, and counts nothing.
	b.kill(1)
	b.start(1)
	b.tick(20)
	f := b.replicas[1].Metrics()
	require.NotZero(t, f.Applied)
	for _, outcome := range f.Outcomes {
		require.Zero(t, outcome.Count, "%+v", outcome)
	}
}
