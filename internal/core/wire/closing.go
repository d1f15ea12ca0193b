package wire

import "fmt"

// BankOnly, as the Text of a query.Closing, requests only the company accounts. Servers of version
// 0.2 ignore it and return all accounts.
const BankOnly = "@"

// RankMark precedes a rank in the Cursor of a query.Closing.
const RankMark = "r"

// ClosingFromRank returns the Cursor of a query.Closing that continues at an answer's NextRank. Unlike
// its Next, that also works on both sides of a later split.
func ClosingFromRank(audit uint32, rank uint64) string {
	return fmt.Sprintf("%d.%s%d", audit, RankMark, rank)
}
