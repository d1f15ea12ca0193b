package client

import (
	"testing"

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
				if got := string(results[i].Outcome) + " " + string(results[i].Reason); got != want {
					t.Errorf("transfer %d: %s, want %s", i, got, want)
				}
			}
		}
		if b, err := c.Balance(t.Context(), 1); err != nil || b.Balance != "8" {
			t.Errorf("the payer has %s, want 8: %v", b.Balance, err)
		}
	})
}
