package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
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
	require.Zero(t, placed.CommitNs)

	b.clockNs = 1e6
	b.tick(10)
	n := b.send(b.leader(1), transferOf(hold, transfer{id: 2, from: 3, to: 4, amount: 1}.record()))
	commitNs := map[uint32]int64{} // by item
	for _, reply := range b.replies[n] {
		for _, result := range reply.Results {
			commitNs[result.Item] = reply.CommitNs
		}
		for _, run := range reply.Committed {
			commitNs[run.First] = reply.CommitNs
		}
	}
	require.Len(t, commitNs, 2)
	require.Zero(t, commitNs[0], "the hold")
	require.NotZero(t, commitNs[1], "the transfer")
}
