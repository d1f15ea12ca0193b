package replica

import (
	"cmp"
	"slices"

	"raftbank/internal/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// foundingChanges returns what follows GENESIS: the format level and the decimal places.
//
// The first shard decides the decimal places of every currency, so it alone records the whole table.
// The others need only the founding currency, which they have accounts in.
func (r *Replica) foundingChanges() []ledger.Change {
	level := cmp.Or(r.options.FoundingLevel, ledger.Level)
	changes := []ledger.Change{ledger.RaiseLevel(level)}
	if level < ledger.LevelFacts {
		return changes
	}
	t := r.options.Topology
	table := slices.DeleteFunc(slices.Clone(r.options.FoundingDecimals), func(d shard.Decimals) bool {
		return r.options.Shard != t.Clusters[0].Shard && d.Currency != t.Currency
	})
	return append(changes, ledger.ConfirmDecimals(table)...)
}

// decimals answers wire.QueryDecimals.
func (r *Replica) decimals(m *wire.QueryRequest) *api.Decimals {
	recorded, confirmed := r.state.Decimals()
	out := &api.Decimals{Confirmed: confirmed, Recorded: shard.DigitsByCode(recorded), Configured: shard.DigitsByCode(r.options.Topology.AllDecimals())}
	if m.Limit > 0 {
		for _, t := range r.state.Totals() {
			out.InUse = append(out.InUse, t.Currency.String())
		}
	}
	return out
}

// decimalsWork estimates what answering wire.QueryDecimals costs.
func (r *Replica) decimalsWork(m *wire.QueryRequest) int {
	recorded, _ := r.state.Decimals()
	work := jsonWork + (len(recorded)+len(r.options.Topology.Decimals))/4
	if m.Limit > 0 {
		work += r.state.Customers() / accountsWork
	}
	return work
}
