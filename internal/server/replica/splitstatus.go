package replica

import (
	"raftbank/internal/core/api"
	"raftbank/internal/core/ledger"
)

// describePlacement adds to a status what an operator needs to plan a split and to watch it.
func (r *Replica) describePlacement(s *api.ServerStatus) {
	s.Placement, s.Accounts = uint32(r.smap.Version()), uint64(r.state.Customers())
	for kind := range r.ends {
		s.Transfers += r.ends[kind][ledger.ReasonNone]
	}
}
