package replica

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// forcedCapturesFor returns the prepared forced captures that a strong query of a payer's holds must
// settle first. They reserve nothing, so a hold would show no trace of one that was acknowledged.
func forcedCapturesFor(s *ledger.State, m *wire.QueryRequest) (captures []ledger.TransferID) {
	if m.Kind != wire.QueryHolds {
		return nil
	}
	payer := m.Account
	if h, ok := s.Hold(m.ID); ok {
		payer = h.Payer
	}
	for id, link := range s.PreparedLinks(payer) {
		if m.ID.IsZero() || link.Hold == m.ID {
			captures = append(captures, id)
		}
	}
	return captures
}
