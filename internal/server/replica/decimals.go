package replica

import (
	"cmp"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// foundingChanges returns the changes that follow GENESIS, which set the format level and the
// decimal places.
//
// The first shard decides the decimal places of every currency, so only it records them all. The
// other shards record only the bank's initial currency, in which they have accounts from the start.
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
