package client

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// A transfer to an account that does not exist is refused without stopping its batch.
func TestBatchWithMissingAccounts(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		var batch []Transfer
		for _, note := range []Note{{}, {Reference: "rent"}} {
			for _, to := range []Account{999_999, Account(shard.InSeries(1, 7)), 2} {
				batch = append(batch, Transfer{ID: NewID(), From: 1, To: to, Amount: Units(1), Note: note})
			}
		}
		for range 2 {
			results, _ := c.TransferBatch(t.Context(), batch)
			for i, want := range []string{"aborted no_account", "aborted no_account", "committed ", "aborted no_account", "aborted no_account", "committed "} {
				require.Equal(t, want, string(results[i].Outcome)+" "+string(results[i].Reason), "transfer %d", i)
			}
		}
		b, err := c.Balance(t.Context(), 1)
		require.NoError(t, err)
		require.Equal(t, "8", b.Balance)
	})
}
