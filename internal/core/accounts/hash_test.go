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
		{DebitsPosted: Units(1)},
		{DebitsPosted: Amount{Hi: 1}},
		{CreditsPosted: Units(1)},
		{CreditsPosted: Amount{Hi: 1}},
		{DebitsPending: Units(1)},
		{DebitsPending: Amount{Hi: 1}},
		{CreditsPending: Units(1)},
		{CreditsPending: Amount{Hi: 1}},
		{CreditLine: Units(1)},
		{CreditLine: Amount{Hi: 1}},
		{Currency: 1},
		{State: Closed},
		{State: Frozen},
		{Bank: true},
		{Lowered: true},
		{Version: 1},
		{Held: Units(1)},
		{Held: Amount{Hi: 1}},
	} {
		for id := shard.Account(1); id <= 100; id++ {
			mix := hashAccount(id, &a)
			was, twice := seen[mix]
			require.False(t, twice, "account kind %d has the same hash as kind %d", i, was)
			seen[mix] = i
		}
	}
}
