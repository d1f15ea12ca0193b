package ledger

import (
	"math"
	"sort"
)

// A closing lists accounts in the order of their slots. A split renumbers the slots but keeps their
// order, so a rank names a place in that order without a slot: it is the number of a founding
// account, and firstOpenedRank plus the row of the opening for any other.

// firstOpenedRank is above the numbers of all founding accounts.
const firstOpenedRank = 1 << 40

// ClosingRank returns the rank of the first customer's account from a slot on.
func (s *State) ClosingRank(slot int) uint64 {
	for ; slot < s.accounts.Len(); slot++ {
		switch id := s.accounts.Identity(slot); {
		case id.Name != "":
			return firstOpenedRank + id.OpenedRow
		case !id.Number.OfBank():
			return uint64(id.Number)
		}
	}
	return math.MaxUint64
}

// ClosingSlot returns the slot at which a closing continues from a rank.
func (s *State) ClosingSlot(rank uint64) int {
	return sort.Search(s.accounts.Len(), func(slot int) bool { return s.ClosingRank(slot) >= rank })
}
