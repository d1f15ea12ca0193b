package txn

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// routeCounter routes by threeShards, and counts how often.
type routeCounter struct {
	preparedLedger
	routes int
}

func (c *routeCounter) Route(op ledger.Operation) (ledger.Routing, ledger.Reason) {
	c.routes++
	return ledger.Route(threeShards, op)
}

func paymentTo(id byte, payee shard.Account) (ledger.Operation, *ledger.Digest) {
	op := ledger.Operation{ledger.Transfer{ID: ledger.TransferID{id}, Debit: 1, Credit: payee, Amount: ledger.Units(1)}.Record()}
	return op, new(op.Digest())
}

func TestPreparedTransferIsRoutedOnce(t *testing.T) {
	state := &routeCounter{}
	p := NewParticipant(ParticipantOptions{Shard: 1, Term: 1, Keys: ring(), State: state, Timing: DefaultTiming})
	op, digest := paymentTo(1, 1001)
	p.Voted(op, digest, 1, 0)
	got := p.Participants(op, digest)
	require.Equal(t, []shard.ID{1, 2}, got)
	require.Equal(t, 1, state.routes)

	// Other content under the same id has its own participants.
	require.Equal(t, []shard.ID{1, 3}, p.Participants(paymentTo(1, 2001)))
}

func TestTransferDoesNotInheritTheTimerOfAFinishedOne(t *testing.T) {
	p := leaderOf(0)
	op, digest := paymentTo(1, 1001)
	p.Voted(op, digest, 1, 0)
	p.Finished(op.ID())
	p.Tick()
	op, digest = paymentTo(2, 1001)
	p.Voted(op, digest, 2, 0)
	for age := uint64(1); age <= DefaultTiming.InquireTicks; age++ {
		p.Tick()
		asked := len(p.Take().Asks) > 0
		require.Equal(t, age == DefaultTiming.InquireTicks, asked, "at the age of %d ticks", age)
	}
}

// Late and repeated FINISHes come when a leader is overloaded, so they must be cheap.
func TestLateCertificateReadsNoRows(t *testing.T) {
	state := &countingLedger{}
	p := NewParticipant(ParticipantOptions{Shard: 1, Term: 1, Keys: ring(), State: state, Timing: DefaultTiming})
	op, digest := paymentTo(1, 1001)
	p.Voted(op, digest, 1, 0)
	finished := Vote{ID: ledger.TransferID{2}, Fact: ledger.FactYes}
	prepared := Vote{ID: op.ID(), Digest: *digest, Fact: ledger.FactYes}
	p.OnBlocks([]Block{ring().Sign(2, Stamp{}, []Vote{finished, prepared})})
	commits := len(p.Take().Commits)
	require.Equal(t, 1, commits)
	require.Zero(t, state.lookups)
}
