package txn

import (
	"math/big"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

func TestShardOfTheConditionsIsAskedLast(t *testing.T) {
	for name, c := range map[string]struct {
		parts   []string
		account shard.Account
		rounds  [][]shard.ID // the shards that are asked together; all of them answer YES
	}{
		"the payer":                 {[]string{"1>1001"}, 1, [][]shard.ID{{2}, {1}}},
		"the payee":                 {[]string{"1>1001"}, 1001, [][]shard.ID{{1}, {2}}},
		"after both payees":         {[]string{"1>1001", "1>2001"}, 1, [][]shard.ID{{2, 3}, {1}}},
		"the first of three payers": {[]string{"1>2", "1001>2", "2001>2"}, 1, [][]shard.ID{{2}, {3}, {1}}},
	} {
		t.Run(name, func(t *testing.T) {
			op := coordinatorOf(false, c.parts...).Operation().WithConditions([]ledger.Condition{{Account: c.account, Min: new(big.Int)}})
			routing, _ := ledger.Route(threeShards, op)
			coordinator := NewCoordinator(op, &routing)
			actions := coordinator.Start(nil)
			for _, round := range c.rounds {
				var asked []shard.ID
				for _, a := range actions {
					asked = append(asked, a.Shard)
				}
				require.Equal(t, round, asked)

				// Only the last answer of a round lets the coordinator go on.
				actions = nil
				for _, s := range round {
					require.Empty(t, actions)
					actions = coordinator.OnAnswer(nil, s, answerOf(coordinator, s, "yes"))
				}
			}
			decision, _ := coordinator.Decision()
			require.Equal(t, DecidedCommitted, decision)
		})
	}
}

// A payment is sent within C1, and a split then moves the account of its condition to C4.
func TestChildIsAskedLastAfterASplit(t *testing.T) {
	op := coordinatorOf(false, "600>1").Operation().WithConditions([]ledger.Condition{{Account: 600, Min: new(big.Int)}})
	routing, _ := ledger.Route(threeShards, op)
	c := NewCoordinator(op, &routing)
	c.Start(nil)

	routing, _ = ledger.Route(fourShards, op)
	require.Equal(t, []Action{{Kind: ActPrepare, Shard: 1}}, c.Reroute(nil, &routing, fourShards))
	require.Equal(t, []Action{{Kind: ActPrepare, Shard: 4}}, c.OnAnswer(nil, 1, answerOf(c, 1, "yes")))
}
