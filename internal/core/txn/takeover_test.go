package txn

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// countingLedger counts its lookups, and has finished the transfer in row 15.
type countingLedger struct {
	preparedLedger
	lookups int
}

func (l *countingLedger) Lookup(id ledger.TransferID) (ledger.Outcome, bool) {
	l.lookups++
	o, ok := l.preparedLedger.Lookup(id)
	if o.VotePos == 15 {
		o.State = ledger.Committed
	}
	return o, ok
}

func TestTakeoverIsSpreadOverTicks(t *testing.T) {
	state := &countingLedger{preparedLedger: 100}
	p := NewParticipant(ParticipantOptions{Shard: 1, Term: 1, Keys: ring(), State: state, Timing: DefaultTiming, LoadPerTick: 10})

	// The new leader reads ten prepared transfers in each tick.
	for want := 10; want < 90; want += 10 {
		require.Equal(t, want, state.lookups)
		p.Tick()
	}

	// A settlement does not overlook a transfer that has not been read yet.
	p.Settle(state.Prepared()[99:])
	e := p.Take()
	require.Empty(t, e.Settled)
	require.Len(t, e.Asks, 1)

	// In the end, all but the finished one are pending.
	p.Tick()
	require.Equal(t, 99, p.pending.byID.Len())
}
