package replica

import (
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// dropInquiries drops all inquiries except those to the given shards, so that settlements have to
// wait.
func (b *bank) dropInquiries(but ...shard.ID) {
	b.drop = func(l envelope) bool {
		m, ok := l.m.(*wire.InquireRequest)
		for _, s := range but {
			if ok && m.Shard == s {
				return false
			}
		}
		return ok
	}
}

func (b *bank) startRead(accounts ...shard.Account) uint64 {
	b.t.Helper()
	n := b.call(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: accounts})
	b.settle()
	if len(b.replies[n]) != 0 {
		b.t.Fatalf("the read did not wait: %+v", b.replies[n][0])
	}
	return n
}

// wantRead checks the posted and pending sums of a reply's first balance: credits, debits, pending credits, pending debits.
func wantRead(t *testing.T, r *wire.Reply, in, out, pendingIn, pendingOut uint64) {
	t.Helper()
	if len(r.Balances) == 0 {
		t.Fatalf("no balance: %+v", r)
	}
	g := r.Balances[0]
	want := [4]ledger.Amount{ledger.Units(in), ledger.Units(out), ledger.Units(pendingIn), ledger.Units(pendingOut)}
	if got := [4]ledger.Amount{g.CreditsPosted, g.DebitsPosted, g.CreditsPending, g.DebitsPending}; got != want {
		t.Errorf("account %d: credits, debits, pending credits, pending debits %v, want %v", g.Account, got, want)
	}
}

// While a read waits, one transfer is acknowledged but stays prepared, and a later one is posted. A
// read that returned the current balance would show the later transfer without the earlier one.
func TestStrongReadShowsTheStateAtItsReadIndex(t *testing.T) {
	for _, decided := range []bool{false, true} {
		b := newBank(t).boot()
		first := record(1, 3, 1003, 1)
		b.prepare(1, first)
		b.dropInquiries()
		n := b.startRead(3)
		point, _ := b.replicas[b.leader(1)].state.Applied()

		acknowledged := record(2, 2003, 3, 5)
		b.prepare(3, acknowledged)
		b.prepare(1, acknowledged)
		b.transfer(record(3, 3, 4, 2))
		if decided {
			b.prepare(2, first)
		}
		b.drop = nil
		b.tick(6)

		r := b.onlyReply(n)
		if r.Applied != point {
			t.Errorf("decided %v: read at index %d, want the read index %d", decided, r.Applied, point)
		}
		if decided {
			wantRead(t, r, 10, 1, 0, 0)
		} else {
			wantRead(t, r, 10, 0, 0, 1)
		}
	}
}

// A read must leave out a transfer that it found undecided, even if that transfer is posted before
// the read ends. A read with a later read index has already been answered without it.
func TestStrongReadKeepsWhatItFoundUndecided(t *testing.T) {
	b := newBank(t).boot()
	undecided, other := record(1, 3, 1003, 1), record(2, 5, 2005, 1)
	b.prepare(1, undecided)
	b.prepare(1, other)
	b.dropInquiries(2)
	n := b.startRead(3, 5)

	b.transfer(record(3, 3, 4, 2))
	later := b.ask(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{3}})
	wantRead(t, later, 10, 2, 0, 1)

	b.prepare(2, undecided)
	b.tick(25) // after the timeout t1, recovery finishes it
	b.wantBalances(map[shard.Account]string{3: "7"})
	if len(b.replies[n]) != 0 {
		t.Fatalf("the read did not wait for the other account: %+v", b.replies[n][0])
	}
	b.drop = nil
	b.tick(6)
	wantRead(t, b.onlyReply(n), 10, 0, 0, 1)
}

func TestStrongReadTimesOutWithBusy(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, record(1, 3, 1003, 1))
	b.dropInquiries()
	n := b.startRead(3)
	b.tick(2 * settleReadTicks)
	if r := b.onlyReply(n); r.Status != wire.StatusBusy {
		t.Errorf("status %d (%s), want BUSY", r.Status, r.Text)
	}
	lead := b.replicas[b.leader(1)]
	if len(lead.settling.waits) != 0 || lead.reads.waiting != 0 {
		t.Errorf("still held: %d settlements, %d reads", len(lead.settling.waits), lead.reads.waiting)
	}
	b.drop = nil
	b.tick(30)
	if len(b.replies[n]) != 1 {
		t.Errorf("answered again: %+v", b.replies[n][1:])
	}
}

// A read that names both accounts of a cross-shard transfer is answered. The other shard's account
// is reported as not existing.
func TestStrongReadToleratesAnotherShardsAccount(t *testing.T) {
	b := newBank(t).boot()
	first := record(1, 3, 1003, 1)
	b.prepare(1, first)
	b.dropInquiries()
	n := b.startRead(3, 1003)
	b.prepare(2, first)
	b.drop = nil
	b.tick(6)
	r := b.onlyReply(n)
	wantRead(t, r, 10, 1, 0, 0)
	if len(r.Balances) != 2 || r.Balances[1].Exists {
		t.Errorf("an account of another shard: %+v", r.Balances)
	}
}

// A strong read needs the effect of each prepared transfer on the account. For a company account
// that depends on the transfer's other accounts, so a balance request that names one is refused.
func TestStrongReadOfACompanyAccountIsRefused(t *testing.T) {
	b := newBank(t).boot()
	b.transfer(record(3, 2, shard.Fees, 1))
	op := ledger.Link(record(1, 1, 1001, 1), record(1, 1001, shard.Fees, 1)) // only C2's share of @fees is credited
	for s := shard.ID(1); s <= 2; s++ {
		wantResult(t, b.ask(b.leader(s), &wire.PrepareRequest{Records: op, Digests: []ledger.Digest{op.Digest()}}), "prepared")
	}
	if r := b.ask(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{1, shard.Fees}}); r.Status != wire.StatusBadRequest {
		t.Errorf("got %+v, want StatusBadRequest", r)
	}
}
