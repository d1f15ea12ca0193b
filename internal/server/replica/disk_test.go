package replica

import (
	"slices"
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

// The free space on a disk of 10 GiB, whose reserve is 512 MiB.
const (
	halfOfReserve = 256 << 20
	belowHalf     = halfOfReserve - 1
)

// newBankWithHold returns a bank in which account 3 holds 9 for a payee, under the id 1. ofHold makes
// a record of amount 1 that names this hold.
func newBankWithHold(t *testing.T, payee shard.Account) (b *bank, ofHold func(n byte, kind ledger.Kind) ledger.Record) {
	b = newBank(t).boot()
	hold := ledger.Transfer{ID: id(1), Kind: ledger.KindHold, Debit: 3, Credit: payee, Amount: ledger.Units(9), UserData: ledger.MaxHoldEnd}
	row := b.transfer(hold.Record()).Results[0].Row
	return b, func(n byte, kind ledger.Kind) ledger.Record {
		return ledger.Transfer{ID: id(n), Kind: kind, Debit: 3, Credit: payee, Amount: ledger.Units(1), UserData: row + 1}.Record()
	}
}

func TestHalfOfTheReserveIsForCapturesAndReleases(t *testing.T) {
	b, ofHold := newBankWithHold(t, 4)
	forced := ledger.Operation{transfer{id: 4, from: 3, to: 4, amount: 1}.record()}
	forced.SetTerms(ledger.Terms{Force: true})
	fee := transfer{id: 3, from: 4, to: 5, amount: 1}.record()
	other := ledger.Transfer{ID: id(8), Kind: ledger.KindHold, Debit: 6, Credit: 4, Amount: ledger.Units(1), UserData: ledger.MaxHoldEnd}
	cases := []struct {
		name     string
		op       ledger.Operation
		admitted bool
	}{
		{"a payment", ledger.Operation{transfer{id: 9, from: 1, to: 2, amount: 1}.record()}, false},
		{"a forced payment", forced, false},
		{"a hold", ledger.Operation{other.Record()}, false},
		{"an increase", ledger.Operation{ofHold(7, ledger.KindIncrease)}, false},
		{"a capture", ledger.Operation{ofHold(2, ledger.KindCapture)}, true},
		{"a capture with a fee", ledger.Link(ofHold(3, ledger.KindCapture), fee).WithText("text"), true},
		{"a forced capture", slices.Clone(forced).WithHoldLink(ledger.HoldLink{Hold: id(1)}), true},
		{"a decrease", ledger.Operation{ofHold(5, ledger.KindDecrease)}, true},
		{"a release", ledger.Operation{ofHold(1, ledger.KindRelease)}, true},
	}

	b.setFreeSpace(belowHalf, 1, 2, 3)
	for _, c := range cases {
		require.Equal(t, wire.StatusBusy, b.ask(b.leader(1), transferOf(c.op...)).Status, c.name)
	}

	b.setFreeSpace(halfOfReserve, 1, 2, 3)
	for _, c := range cases {
		reply := b.ask(b.leader(1), transferOf(c.op...))
		if c.admitted {
			require.Equal(t, "committed", resultText(reply), c.name)
		} else {
			require.Equal(t, wire.StatusBusy, reply.Status, c.name)
		}
	}
	b.wantBalances(map[shard.Account]string{3: "7", 4: "12", 5: "11"})
	b.wantConsistent()
}

func TestCapturesNeedAMajorityWithHalfOfItsReserve(t *testing.T) {
	b, ofHold := newBankWithHold(t, 4)
	lead := b.leader(1)
	one, other := lead%3+1, (lead+1)%3+1
	capture := func(n byte) wire.Status { return b.transfer(ofHold(n, ledger.KindCapture)).Status }
	b.setFreeSpace(halfOfReserve, 1, 2, 3)

	b.setFreeSpace(belowHalf, one)
	require.Equal(t, wire.StatusOK, capture(2), "one follower is below half")

	b.setFreeSpace(belowHalf, other)
	require.Equal(t, wire.StatusBusy, capture(3), "both followers are below half")

	b.setFreeSpace(halfOfReserve, other)
	require.Equal(t, wire.StatusOK, capture(3), "one has recovered")
}

// dropped is the result of an item that is not in the log, beside others that are.
func dropped(item uint32) wire.Result {
	return wire.Result{Item: item, Code: ledger.ResultDefer, Reason: ledger.ReasonTimedOut}
}

func TestFullDisksTakeOnlyTheCapturesOfABatch(t *testing.T) {
	b, ofHold := newBankWithHold(t, 4)
	b.setFreeSpace(halfOfReserve, 1, 2, 3)
	payment := func(n byte) ledger.Record { return transfer{id: n, from: 1, to: 2, amount: 1}.record() }

	n := b.call(b.leader(1), transferOf(payment(2), ofHold(3, ledger.KindCapture), payment(4), ofHold(5, ledger.KindCapture)))
	b.settle()

	// No reply has a status, which would deny that the captures are in the log.
	require.Len(t, b.replies[n], 2)
	refusals, commits := b.replies[n][0], b.replies[n][1]
	require.Equal(t, wire.StatusOK, refusals.Status)
	require.Equal(t, []wire.Result{dropped(0), dropped(2)}, refusals.Results)
	require.Contains(t, refusals.Text, "free on its disk")
	require.Equal(t, []wire.Run{{First: 1, Count: 1}, {First: 3, Count: 1}}, commits.Committed)
	b.tick(2) // until the followers have applied the entry
	b.wantBalances(map[shard.Account]string{1: "10", 2: "10", 3: "8", 4: "12"})

	// The ids of the payments are still unused.
	b.setFreeSpace(gib, 1, 2, 3)
	b.tick(3 * 40) // until the warnings expire
	wantResult(t, b.ask(b.leader(1), transferOf(payment(2), payment(4))), "committed committed")
}

func TestEveryParticipantAdmitsACapture(t *testing.T) {
	b, ofHold := newBankWithHold(t, 1003)
	b.setFreeSpace(halfOfReserve, 1, 2, 3, 4, 5, 6)
	payment := transfer{id: 2, from: 1, to: 1001, amount: 1}.record()
	capture := ofHold(3, ledger.KindCapture)

	// C2 knows nothing of the hold.
	for _, s := range []shard.ID{1, 2} {
		n := b.call(b.leader(s), &wire.PrepareRequest{
			Records: []ledger.Record{payment, capture}, Digests: []ledger.Digest{ledger.DigestOf(payment), ledger.DigestOf(capture)},
		})
		b.settle()
		require.Len(t, b.replies[n], 2, s)
		require.Equal(t, []wire.Result{dropped(0)}, b.replies[n][0].Results, s)
		require.Equal(t, []wire.Run{{First: 1, Count: 1}}, b.replies[n][1].Voted, s)
	}

	b.tick(200) // recovery finishes it
	b.wantBalances(map[shard.Account]string{1: "10", 1001: "10", 3: "9", 1003: "11"})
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
