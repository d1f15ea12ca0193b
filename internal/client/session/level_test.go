package session

import (
	"testing"

	"raftbank/internal/core/ledger"
)

// TestLevelsDoNotShareARequest: a shard below a record's level refuses the whole request, which must
// not fail the ordinary transfers that were waiting with it.
func TestLevelsDoNotShareARequest(t *testing.T) {
	s := newSlowServer(0)
	s.e.Transfer(ledger.Operation{record(ledger.TransferID{1}, 1, 2, 1)})
	s.e.Transfer(ledger.Operation{ledger.Transfer{ID: ledger.TransferID{2}, Debit: 1, UserData: ledger.MaxHoldEnd, Kind: ledger.KindExtend}.Record()})
	s.e.Transfer(ledger.Operation{record(ledger.TransferID{3}, 1, 2, 1)})
	s.tick(1)
	if s.waiting != 3 {
		t.Fatalf("%d records were sent, want 3", s.waiting)
	}
	for _, m := range s.queue {
		if ledger.Operation(m.Records).Level() == ledger.LevelFacts && len(m.Records) > 1 {
			t.Errorf("the extension shares a request with %d transfers", len(m.Records)-1)
		}
	}
}
