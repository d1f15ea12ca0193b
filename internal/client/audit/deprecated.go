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
			_ = own.add([]api.Total{t}) // the audit and the check report an invalid total themselves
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

// addAuditSums fills in the deprecated fields of a cluster's part of an audit.
func (au Auditor) addAuditSums(s *api.ShardAudit) {
	t := au.foundingTotal(s.Totals)
	s.Total = t.Customers
	s.In = t.In
	s.Out = t.Out
	s.Opened = au.opened(s.Shard)
	posted, _ := new(big.Int).SetString(t.Customers, 10) // foundingTotal returns numbers
	s.Posted = posted.Sub(posted, inFlight(&t)).String()
}

// addCheckSums fills in the deprecated fields of a cluster's part of the conservation check.
func (au Auditor) addCheckSums(s *api.ShardCheck) {
	s.Total = au.foundingTotal(s.Totals).Customers
	for i := range s.Servers {
		if v := &s.Servers[i]; v.Up {
			v.Total, v.Expected = au.foundingTotal(v.Totals).Customers, au.opened(s.Shard)
		}
	}
}
