package audit

import (
	"math/big"

	"raftbank/api"
	"raftbank/internal/core/shard"
)

// foundingTotal returns the total in the currency of the founding accounts, with "0" for every sum
// that is absent or not a number.
func (au Auditor) foundingTotal(totals []api.Total) api.Total {
	currency := au.Topology.Currency.String()
	own := sums{currency: {}}
	for _, t := range totals {
		if t.Currency == currency {
			_ = own.add([]api.Total{t}) // the audit reports an invalid total itself
		}
	}
	all, _ := own.totals()
	return all[0]
}

// opened returns the sum of the opening balances of a shard's founding accounts.
func (au Auditor) opened(s int) string {
	own := shard.Topology{OpeningBalance: au.Topology.OpeningBalance}
	if cluster := au.Topology.Cluster(shard.ID(s)); cluster != nil {
		own.Clusters = []shard.Cluster{*cluster}
	}
	return own.Total().String()
}

// addAuditSums fills in a cluster's sums in the currency of the founding accounts. Totals has the
// same information, but HTTP clients generated from the OpenAPI document of 0.10.0 require them.
func (au Auditor) addAuditSums(s *api.ShardAudit) {
	t := au.foundingTotal(s.Totals)
	s.Total = t.Customers
	s.In = t.In
	s.Out = t.Out
	s.Opened = au.opened(s.Shard)
	posted, _ := new(big.Int).SetString(t.Customers, 10) // foundingTotal returns numbers
	s.Posted = posted.Sub(posted, inFlight(&t)).String()
}
