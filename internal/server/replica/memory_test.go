package replica

import (
	"fmt"
	"testing"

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
	if got := codes(t, b.onlyReply(first)) + codes(t, b.onlyReply(second)); got != "yyynn" {
		t.Errorf("five openings with room for three: %s", got)
	}
	if got, want := leader.state.Footprint().Total(), leader.options.Limits.StateBytes; got != want {
		t.Errorf("the state takes %d bytes, and the leader expected %d", got, want)
	}
	before, _ := leader.state.Applied()
	got := codes(t, b.ask(s, &wire.ChangeRequest{Changes: all[3:]}))
	if after, _ := leader.state.Applied(); got != "nn" || after != before {
		t.Errorf("new accounts: %s, and the log went from %d to %d", got, before, after)
	}
	if got := codes(t, b.ask(s, &wire.ChangeRequest{Changes: []ledger.Change{all[4], all[0], all[3], all[2]}})); got != "nyny" {
		t.Errorf("retries among new accounts: %s", got)
	}
	wantResult(t, b.transfer(record(1, 1, 2, 3)), "committed")
	leader.options.Limits.StateBytes += 2 * each
	if got := codes(t, b.ask(s, &wire.ChangeRequest{Changes: all})); got != "yyyyy" {
		t.Errorf("with more memory: %s", got)
	}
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
	if got := place(1) + place(2) + place(3) + place(4) + place(1); got != "yyyny" {
		t.Errorf("four holds and a retry of the first: %s", got)
	}
	wantResult(t, b.transfer(record(9, 3, 4, 1)), "committed")
	b.transfer(ledger.Transfer{ID: id(1), Kind: ledger.KindRelease, Debit: 1}.Record())
	if got := place(4); got != "y" {
		t.Errorf("the refused id after a release: %s", got)
	}
	b.wantConsistent()
}
