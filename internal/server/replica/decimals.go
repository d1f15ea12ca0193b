package replica

import (
	"cmp"
	"slices"

	"raftbank/internal/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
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

// answerDecimals answers wire.QueryDecimals.
func (r *Replica) answerDecimals(c call, m *wire.QueryRequest) {
	if m.Limit == 0 {
		r.tell(c, r.decimals(), nil)
		return
	}
	r.answerAfterCount(c, m.Kind, func(_ *view.View, count *ledger.Count) any {
		out := r.decimals()
		for _, t := range count.Totals() {
			out.InUse = append(out.InUse, t.Currency.String())
		}
		return out
	})
}

func (r *Replica) decimals() *api.Decimals {
	recorded, confirmed := r.state.Decimals()
	return &api.Decimals{Confirmed: confirmed, Recorded: shard.DigitsByCode(recorded), Configured: shard.DigitsByCode(r.options.Topology.AllDecimals())}
}

// decimalsWork estimates what answering wire.QueryDecimals costs.
func (r *Replica) decimalsWork() int {
	recorded, _ := r.state.Decimals()
	return jsonWork + (len(recorded)+len(r.options.Topology.Decimals))/4
}
