package view

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// groupFinder finds the group under which a trial balance reports a customer's account. It looks up
// names in batches, because in a large bank each lookup misses the CPU cache.
type groupFinder struct {
	names    *ledger.Names
	patterns shard.Grouping
	chart    shard.ChartGroups
	cache    *groupCache // of these patterns and groups; may be nil

	groups []shard.GroupKey // the result of find
	// These have one element for each side whose group is not cached.
	places   []int // indexes in groups
	accounts []shard.Account
	found    []string
	// loaded keeps the compiler from optimizing away the memory reads in warm.
	loaded byte
}

// find returns the key of each side's group, which is zero for a company account. The result is valid
// until the next call.
func (f *groupFinder) find(sides []ledger.Side) []shard.GroupKey {
	f.groups = f.groups[:0]
	f.places = f.places[:0]
	f.accounts = f.accounts[:0]
	for i := range sides {
		f.groups = append(f.groups, f.cache.get(sides[i].Account))
	}
	for i, group := range f.groups {
		if group.Key == "" && !sides[i].Account.OfBank() {
			f.places = append(f.places, i)
			f.accounts = append(f.accounts, sides[i].Account)
		}
	}
	f.found = f.names.Append(f.found[:0], f.accounts)
	f.warm()
	for i, name := range f.found {
		group := f.chart.Key(f.patterns, name)
		f.groups[f.places[i]] = group
		if name != "" {
			f.cache.put(f.accounts[i], group)
		}
	}
	return f.groups
}

// warm prefetches the text of the names, in a loop that is short enough for the cache misses to
// overlap.
func (f *groupFinder) warm() {
	for _, name := range f.found {
		if name != "" {
			f.loaded += name[0] + name[len(name)-1]
		}
	}
}
