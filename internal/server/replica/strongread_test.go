package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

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
	require.Empty(b.t, b.replies[n], "the read did not wait")
	return n
}

// sums are the posted and pending sums of an account, in units.
type sums struct {
	credits, debits               uint64
	pendingCredits, pendingDebits uint64
}

// wantRead checks the first balance of a reply.
func wantRead(t *testing.T, r *wire.Reply, want sums) {
	t.Helper()
	require.NotEmpty(t, r.Balances, "no balance")
	got := r.Balances[0]
	require.Equal(t, ledger.Units(want.credits), got.CreditsPosted, "credits")
	require.Equal(t, ledger.Units(want.debits), got.DebitsPosted, "debits")
	require.Equal(t, ledger.Units(want.pendingCredits), got.CreditsPending, "pending credits")
	require.Equal(t, ledger.Units(want.pendingDebits), got.DebitsPending, "pending debits")
}

// While a read waits, one transfer is acknowledged but stays prepared, and a later one is posted. A
// read that returned the current balance would show the later transfer without the earlier one.
func TestStrongReadShowsTheStateAtItsReadIndex(t *testing.T) {
	for _, decided := range []bool{false, true} {
		b := newBank(t).boot()
		first := transfer{id: 1, from: 3, to: 1003, amount: 1}.record()
		b.prepare(1, first)
		b.dropInquiries()
		n := b.startRead(3)
		point, _ := b.replicas[b.leader(1)].state.Applied()

		// Two more transfers arrive while the read waits for C2.
		acknowledged := transfer{id: 2, from: 2003, to: 3, amount: 5}.record()
		b.prepare(3, acknowledged)
		b.prepare(1, acknowledged)
		b.transfer(transfer{id: 3, from: 3, to: 4, amount: 2}.record())
		if decided {
			b.prepare(2, first)
		}
		b.drop = nil
		b.tick(6)

		// The read shows neither of them.
		r := b.onlyReply(n)
		require.Equal(t, point, r.Applied, "decided %v", decided)
		if decided {
			wantRead(t, r, sums{credits: 10, debits: 1})
		} else {
			wantRead(t, r, sums{credits: 10, pendingDebits: 1})
		}
	}
}

func TestStrongReadWithMetadataSettlesItsAccount(t *testing.T) {
	b := newBank(t).boot()
	settings := ledger.Settings{Account: 3, SetsMetadata: true, Metadata: `{"a":"b"}`}
	b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{settings.Change()}})
	b.acknowledge(ledger.Operation{transfer{id: 1, from: 1003, to: 3, amount: 5}.record()})

	r := b.ask(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{3}, WithMetadata: true})
	wantRead(t, r, sums{credits: 15})
	require.Equal(t, settings.Metadata, r.Metadata)
}

// A read must leave out a transfer that it found undecided, even if that transfer is posted before
// the read ends. A read with a later read index has already been answered without it.
func TestStrongReadKeepsWhatItFoundUndecided(t *testing.T) {
	b := newBank(t).boot()
	undecided := transfer{id: 1, from: 3, to: 1003, amount: 1}.record()
	other := transfer{id: 2, from: 5, to: 2005, amount: 1}.record()
	b.prepare(1, undecided)
	b.prepare(1, other)

	// C2 answers that it has not voted. The read still waits for C3.
	b.dropInquiries(2)
	n := b.startRead(3, 5)

	// A later read shows the transfer as pending.
	b.transfer(transfer{id: 3, from: 3, to: 4, amount: 2}.record())
	later := b.ask(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{3}})
	wantRead(t, later, sums{credits: 10, debits: 2, pendingDebits: 1})

	// The transfer commits.
	b.prepare(2, undecided)
	b.tick(25) // after the timeout t1, recovery finishes it
	b.wantBalances(map[shard.Account]string{3: "7"})
	require.Empty(t, b.replies[n], "the read did not wait for the other account")

	// The first read still shows it as pending.
	b.drop = nil
	b.tick(6)
	wantRead(t, b.onlyReply(n), sums{credits: 10, pendingDebits: 1})
}

func TestStrongReadTimesOutWithBusy(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 1}.record())
	b.dropInquiries()
	n := b.startRead(3)
	b.tick(2 * settleReadTicks)
	require.Equal(t, wire.StatusBusy, b.onlyReply(n).Status)

	// The leader forgets the read, and does not answer again when C2 is back.
	lead := b.replicas[b.leader(1)]
	require.Empty(t, lead.settling.waits)
	require.Zero(t, lead.reads.waiting)
	b.drop = nil
	b.tick(30)
	require.Len(t, b.replies[n], 1, "answered again")
}

// A read that names both accounts of a cross-shard transfer is answered. The other shard's account
// is reported as not existing.
func TestStrongReadToleratesAnotherShardsAccount(t *testing.T) {
	b := newBank(t).boot()
	first := transfer{id: 1, from: 3, to: 1003, amount: 1}.record()
	b.prepare(1, first)
	b.dropInquiries()
	n := b.startRead(3, 1003)
	b.prepare(2, first)
	b.drop = nil
	b.tick(6)
	r := b.onlyReply(n)
	wantRead(t, r, sums{credits: 10, debits: 1})
	require.Len(t, r.Balances, 2)
	require.False(t, r.Balances[1].Exists)
}

// A strong read needs the effect of each prepared transfer on the account. For a company account
// that depends on the transfer's other accounts, so a balance request that names one is refused.
func TestStrongReadOfACompanyAccountIsRefused(t *testing.T) {
	b := newBank(t).boot()
	b.transfer(transfer{id: 3, from: 2, to: shard.Fees, amount: 1}.record())
	op := ledger.Link(
		transfer{id: 1, from: 1, to: 1001, amount: 1}.record(),
		transfer{id: 1, from: 1001, to: shard.Fees, amount: 1}.record(),
	) // only C2's share of @fees is credited
	for s := shard.ID(1); s <= 2; s++ {
		wantResult(t, b.ask(b.leader(s), &wire.PrepareRequest{Records: op, Digests: []ledger.Digest{op.Digest()}}), "prepared")
	}
	r := b.ask(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{1, shard.Fees}})
	require.Equal(t, wire.StatusBadRequest, r.Status)
}
