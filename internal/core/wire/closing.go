package wire

import "fmt"

// RankMark precedes a rank (see ledger.State.ClosingRank) in the Cursor of a query.Closing.
const RankMark = "r"

// ClosingFromRank returns the Cursor of a query.Closing that continues at an answer's NextRank.
// Unlike the answer's Next, this cursor stays valid after a split, on both the parent and the
// child.
func ClosingFromRank(audit uint32, rank uint64) string {
	return fmt.Sprintf("%d.%s%d", audit, RankMark, rank)
}
