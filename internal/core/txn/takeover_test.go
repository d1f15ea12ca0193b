package txn

import (
	"testing"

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
	for want := 10; want < 90; want += 10 {
		if state.lookups != want {
			t.Fatalf("%d transfers were read, want %d", state.lookups, want)
		}
		p.Tick()
	}
	p.Settle(state.Prepared()[99:])
	if e := p.Take(); len(e.Settled) != 0 || len(e.Asks) != 1 {
		t.Errorf("a settlement overlooked an unread transfer: %+v", e)
	}
	p.Tick()
	if n := p.pending.byID.Len(); n != 99 {
		t.Errorf("%d transfers are pending, want all but the finished one", n)
	}
}
