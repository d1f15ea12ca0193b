package wire

import (
	"slices"

	"raftbank/internal/core/ledger"
)

// A request that needs a damaged block of the history is answered in one of two ways. In both, Text
// names the rows and the remedy.
//
//   - An item of a TRANSFER, a PREPARE or an INQUIRE gets the result DEFER.
//   - Any other request gets BUSY as a whole, because clients up to 0.11.0 would take DEFER for an
//     unknown id. The reply's results name the items that need the block. Those clients ignore them.

// AddDamaged records in a BUSY that an item of the request needs a damaged block.
func (m *Reply) AddDamaged(item uint32) {
	m.Results = append(m.Results, Result{Item: item, Code: ledger.ResultDefer})
}

// MetDamage reports whether the reply is a BUSY because of a damaged block.
func (m *Reply) MetDamage() bool { return m.Status == StatusBusy && len(m.Results) > 0 }

// NamesDamaged reports whether AddDamaged was called for an item.
func (m *Reply) NamesDamaged(item int) bool {
	return slices.ContainsFunc(m.Results, func(r Result) bool { return int(r.Item) == item })
}
