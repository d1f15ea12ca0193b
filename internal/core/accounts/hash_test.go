package accounts

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// Accounts that differ in a single field must have different hashes.
func TestHashSeesEveryField(t *testing.T) {
	seen := map[uint64]int{}
	for i, a := range []Account{
		{},
		{Sums: Sums{DebitsPosted: Units(1)}},
		{Sums: Sums{DebitsPosted: Amount{Hi: 1}}},
		{Sums: Sums{CreditsPosted: Units(1)}},
		{Sums: Sums{CreditsPosted: Amount{Hi: 1}}},
		{Sums: Sums{DebitsPending: Units(1)}},
		{Sums: Sums{DebitsPending: Amount{Hi: 1}}},
		{Sums: Sums{CreditsPending: Units(1)}},
		{Sums: Sums{CreditsPending: Amount{Hi: 1}}},
		{CreditLine: Units(1)},
		{CreditLine: Amount{Hi: 1}},
		{Currency: 1},
		{State: Closed},
		{State: Frozen},
		{Bank: true},
		{Lowered: true},
		{Version: 1},
		{Sums: Sums{Held: Units(1)}},
		{Sums: Sums{Held: Amount{Hi: 1}}},
	} {
		for id := shard.Account(1); id <= 100; id++ {
			mix := hashAccount(id, &a)
			was, twice := seen[mix]
			require.False(t, twice, "account kind %d has the same hash as kind %d", i, was)
			seen[mix] = i
		}
	}
}
