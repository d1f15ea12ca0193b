package replica

import (
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// untilSilentTicks is long enough for a shard to count as silent, and too short for recovery to
// abort (poison) its transfers.
const untilSilentTicks = 50

// inDoubt returns a bank in which all money of account 3 is reserved for a transfer with C2.
func inDoubt(t *testing.T) *bank {
	b := newBank(t).boot()
	b.prepare(1, record(1, 3, 1003, 10))
	return b
}

// sendRead is startRead for a read that need not wait.
func (b *bank) sendRead(a shard.Account) uint64 {
	n := b.call(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{a}})
	b.settle()
	return n
}

func TestRequestsDoNotWaitForASilentShard(t *testing.T) {
	b := inDoubt(t)
	b.dropInquiries()
	waiting := b.startRead(3)
	b.tick(untilSilentTicks)
	for name, n := range map[string]uint64{"a waiting read": waiting, "a new read": b.sendRead(3)} {
		if r := b.onlyReply(n); r.Status != wire.StatusBusy || r.Awaited() != 2 || !strings.Contains(r.Text, "waits for C2") {
			t.Errorf("%s: %+v, want StatusBusy that names C2", name, r)
		}
	}
	if r := b.onlyReply(b.sendRead(4)); r.Status != wire.StatusOK {
		t.Errorf("a read of another account: %+v", r)
	}
	r := b.transfer(record(2, 3, 4, 1))
	if len(r.Results) != 1 || r.Results[0].Code != ledger.ResultDefer || r.Awaited() != 2 {
		t.Errorf("a transfer of the reserved money: %+v", r)
	}
	b.drop = nil
	b.tick(giveUpEveryTicks)
	b.sendRead(3) // asks C2 again, before the transfer's timer does
	if r := b.onlyReply(b.sendRead(3)); r.Status != wire.StatusOK {
		t.Errorf("a read after the outage: %+v", r)
	}
	b.tick(200)
	wantResult(t, b.transfer(record(2, 3, 4, 1)), "committed")
}

func TestShardThatHasNotVotedIsNotSilent(t *testing.T) {
	b := inDoubt(t)
	b.tick(untilSilentTicks)
	if r := b.onlyReply(b.sendRead(3)); r.Status != wire.StatusOK {
		t.Errorf("got %+v, want StatusOK", r)
	}
}

func TestWaitForAFinalTimeGetsKeepalives(t *testing.T) {
	b := inDoubt(t)
	r := b.replicas[b.leader(1)]
	awaitFinal(r, r.state.BookNs())
	b.tick(4 * keepaliveTicks)
	if n := len(b.replies[0]); n < 2 {
		t.Errorf("%d keepalives, so the client would take this leader for dead", n)
	}
}
