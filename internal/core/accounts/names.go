package accounts

import (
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

// Of returns the name of an account, or "" if it has none.
func (n *Names) Of(a shard.Account) string {
	if slot := n.index.opened(a); slot != nil {
		return n.index.identities.at(int(*slot) - n.founding).Name
	}
	return ""
}

// All yields the names in the order in which their accounts were opened.
func (n *Names) All(yield func(string) bool) {
	for i := range n.index.identities.len() {
		if name := n.index.identities.at(i).Name; name != "" && !yield(name) {
			return
		}
	}
}
