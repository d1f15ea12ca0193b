package accounts

import (
	"iter"
	"slices"

	"raftbank/internal/core/shard"
)

// Names is a snapshot of the names of a table's accounts. It never changes, so any goroutine may read
// it while the table grows.
type Names struct {
	index    index // with only identities and bySeries
	founding int
}

// Names returns the names that exist now. It copies one element for each series and shares the rest,
// to which the table only appends.
func (t *Table) Names() *Names {
	return &Names{index: index{identities: t.index.identities, bySeries: slices.Clone(t.index.bySeries)}, founding: t.founding}
}

// Append appends the name of each account, or "" if it has none. Each step is a short loop over many
// accounts, so that their cache misses overlap.
func (n *Names) Append(names []string, numbers []shard.Account) []string {
	var slots [findAhead]*int32
	for some := range slices.Chunk(numbers, findAhead) {
		for i, a := range some {
			slots[i] = n.index.opened(a)
		}
		for _, slot := range slots[:len(some)] {
			name := ""
			if slot != nil {
				name = n.index.identities.at(int(*slot) - n.founding).Name
			}
			names = append(names, name)
		}
	}
	return names
}

// SortedNames is a snapshot of the tree of names. Any goroutine may read it while the table grows.
type SortedNames struct {
	tree       nameTree
	identities identityList
}

// SortedNames returns the names that exist now, in constant time. Afterwards the table copies each
// node of the tree before it first changes it.
func (t *Table) SortedNames() SortedNames {
	return SortedNames{t.index.byName.snapshot(), t.index.identities}
}

// From yields the names that are not less than first, in ascending order.
func (n SortedNames) From(first string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for name := range n.tree.from(&n.identities, first) {
			if !yield(name) {
				return
			}
		}
	}
}
