package ledger

import (
	"math"
	"sort"
)

// A closing, the list of all balances at an audit's cut, is in the order of the accounts' slots. A
// split renumbers the slots but keeps their order. A rank is a position in that order that survives
// a split. The rank of a founding account is its number. The rank of any other account is
// firstOpenedRank plus the position of the row that opened it.

// firstOpenedRank is above the numbers of all founding accounts.
const firstOpenedRank = 1 << 40

// ClosingRank returns the rank of the first customer account at or after a slot, or math.MaxUint64
// if there is none.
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
