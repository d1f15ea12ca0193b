package replica

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// bankWithMemory returns a bank whose first cluster has the given number of bytes left for accounts
// and holds.
func bankWithMemory(t *testing.T, bytes uint64) (b *bank, leader *Replica) {
	b = newBank(t).boot()
	leader = b.replicas[b.leader(1)]
	leader.options.Limits.StateBytes = leader.state.Footprint().Total() + bytes
	return b, leader
}

// openings returns changes that open n accounts on the first cluster, with names of one length.
func openings(r *Replica, n int) (changes []ledger.Change) {
	for i := 0; len(changes) < n; i++ {
		name := fmt.Sprintf("a%04d:eur", i)
		if home, _ := r.smap.Shard(shard.InSeries(shard.SeriesOf(shard.OwnerOf(name)), 1)); home == 1 {
			changes = append(changes, ledger.Opening{Name: name, Currency: shard.CurrencyOf("EUR"), Metadata: `{"a":"b"}`}.Change())
		}
	}
	return changes
}

// codes has a letter for each item of a reply: y if it was served, n if there was no memory.
func codes(t *testing.T, r *wire.Reply) string {
	t.Helper()
	out := make([]byte, len(r.Results))
	for _, res := range r.Results {
		switch {
		case res.Code == ledger.ResultDefer && res.Reason == ledger.ReasonFull:
			out[res.Item] = 'n'
		case res.Code == ledger.ResultChanged || res.State == ledger.Committed:
			out[res.Item] = 'y'
		default:
			t.Fatalf("item %d: %+v", res.Item, res)
		}
	}
	return string(out)
}

func TestNewAccountsAreRefusedAtTheMemoryLimit(t *testing.T) {
	b, leader := bankWithMemory(t, 0)
	s, all := leader.options.Server, openings(leader, 5)
	_, each, _ := all[0].Opens()
	leader.options.Limits.StateBytes += 3 * each

	// Both requests arrive before anything is applied.
	first, second := b.call(s, &wire.ChangeRequest{Changes: all[:2]}), b.call(s, &wire.ChangeRequest{Changes: all[2:]})
	b.settle()
	got := codes(t, b.onlyReply(first)) + codes(t, b.onlyReply(second))
	require.Equal(t, "yyynn", got, "five openings with room for three")
	require.Equal(t, leader.options.Limits.StateBytes, leader.state.Footprint().Total())

	// Further openings are refused without a log entry.
	before, _ := leader.state.Applied()
	got = codes(t, b.ask(s, &wire.ChangeRequest{Changes: all[3:]}))
	after, _ := leader.state.Applied()
	require.Equal(t, "nn", got)
	require.Equal(t, before, after)

	// Retries of accepted openings still succeed, as do payments.
	got = codes(t, b.ask(s, &wire.ChangeRequest{Changes: []ledger.Change{all[4], all[0], all[3], all[2]}}))
	require.Equal(t, "nyny", got, "retries among new accounts")
	wantResult(t, b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record()), "committed")

	// With more memory, all five succeed.
	leader.options.Limits.StateBytes += 2 * each
	require.Equal(t, "yyyyy", codes(t, b.ask(s, &wire.ChangeRequest{Changes: all})), "with more memory")
	b.wantConsistent()
}

func TestNewHoldsAreRefusedAtTheMemoryLimit(t *testing.T) {
	b, leader := bankWithMemory(t, 0)
	const share = 3 // holds that fit although the accounts have used up the limit
	leader.options.Limits.StateBytes = share * ledger.HoldBytes * holdShare
	hold := func(n byte, kind ledger.Kind) ledger.Record {
		return ledger.Transfer{ID: id(n), Kind: kind, Debit: 1, Credit: 2, Amount: ledger.Units(1), UserData: ledger.MaxHoldEnd}.Record()
	}
	place := func(n byte) string { return codes(t, b.transfer(hold(n, ledger.KindHold))) }
	got := place(1) + place(2) + place(3) + place(4) + place(1)
	require.Equal(t, "yyyny", got, "four holds and a retry of the first")
	wantResult(t, b.transfer(transfer{id: 9, from: 3, to: 4, amount: 1}.record()), "committed")
	b.transfer(ledger.Transfer{ID: id(1), Kind: ledger.KindRelease, Debit: 1}.Record())
	require.Equal(t, "y", place(4), "the refused id after a release")
	b.wantConsistent()
}

func TestBankAboveItsShareStillPlacesHolds(t *testing.T) {
	// Only the higher limit has room, for two holds.
	b, leader := bankWithMemory(t, 2*ledger.HoldBytes)
	leader.options.Limits.HoldStateBytes = leader.options.Limits.StateBytes
	leader.options.Limits.StateBytes = 1

	hold := ledger.Transfer{ID: id(1), Kind: ledger.KindHold, Debit: 1, Credit: 2, Amount: ledger.Units(1), UserData: ledger.MaxHoldEnd}
	require.Equal(t, "y", codes(t, b.transfer(hold.Record())))
	require.Equal(t, "n", codes(t, b.ask(leader.options.Server, &wire.ChangeRequest{Changes: openings(leader, 1)})))
}
