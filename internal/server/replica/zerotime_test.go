package replica

import (
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// TestCommitTimeOfZeroHasItsOwnReply repeats a hold that was placed at time 0, in one request with
// a new transfer. A reply has one commit time, so the two answers must not share a reply.
func TestCommitTimeOfZeroHasItsOwnReply(t *testing.T) {
	b := newBank(t)
	b.clockNs = -1e6 // book time stays at 0 while the clocks are behind it
	b.boot()
	hold := ledger.Transfer{ID: id(1), Kind: ledger.KindHold, Debit: 1, Credit: 2, Amount: ledger.Units(4), UserData: 60}.Record()
	placed := b.transfer(hold)
	wantResult(t, placed, "committed")
	if placed.CommitNs() != 0 {
		t.Fatalf("the hold was placed at %d, want 0", placed.CommitNs())
	}

	b.clockNs = 1e6
	b.tick(10)
	n := b.send(b.leader(1), &wire.TransferRequest{Records: []ledger.Record{hold, record(2, 3, 4, 1)}})
	commitNs := map[uint32]int64{} // by item
	for _, reply := range b.replies[n] {
		for _, result := range reply.Results {
			commitNs[result.Item] = reply.CommitNs()
		}
		for _, run := range reply.Committed {
			commitNs[run.First] = reply.CommitNs()
		}
	}
	if len(commitNs) != 2 || commitNs[0] != 0 || commitNs[1] == 0 {
		t.Errorf("commit times by item: %v, want 0 for the hold and a later one for the transfer", commitNs)
	}
}
