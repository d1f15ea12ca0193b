package view

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Decimals returns the decimal places of the currencies. If the query also asks which currencies
// are in use, it returns an AfterCount, because that requires counting all accounts.
func (v *View) Decimals(m query.DecimalsArgs) (any, error) {
	if !m.InUse {
		return v.decimals(), nil
	}
	return AfterCount(func(v *View, count *ledger.Count) any {
		out := v.decimals()
		for _, t := range count.Totals() {
			out.InUse = append(out.InUse, t.Currency.String())
		}
		return out
	}), nil
}

func (v *View) decimals() *serverapi.Decimals {
	recorded, confirmed := v.State.Decimals()
	return &serverapi.Decimals{Confirmed: confirmed, Recorded: shard.DigitsByCode(recorded), Configured: shard.DigitsByCode(v.Topology.AllDecimals())}
}
