package client

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTransferBatch(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		batch := []Transfer{
			{From: 1, To: 2, Amount: Units(3)},
			{From: 1, To: 11, Amount: Units(3)},
			{From: 1, To: 2, Amount: Units(100)},
			{From: 1, To: 1, Amount: Units(1)},
		}

		// The batch returns its first refusal, and a result for every transfer.
		got, err := c.TransferBatch(t.Context(), batch)
		require.ErrorIs(t, err, ErrInsufficientFunds)
		require.Len(t, got, len(batch))
		for i, want := range []struct {
			kind    Kind
			outcome Outcome
			reason  Reason
		}{
			{Intra, Committed, ""},
			{Cross, Committed, ""},
			{Intra, Aborted, ReasonInsufficientFunds},
			{Intra, Aborted, ReasonSameAccount},
		} {
			r := &got[i]
			require.Equal(t, want.kind, r.Kind, "transfer %d", i)
			require.Equal(t, want.outcome, r.Outcome, "transfer %d", i)
			require.Equal(t, want.reason, r.Reason, "transfer %d", i)
			require.False(t, r.Transfer.ID.IsZero(), "transfer %d", i)
			require.Equal(t, batch[i].To, r.Transfer.To, "transfer %d", i)
		}

		// Only the first two transfers have moved money.
		b, err := c.Balance(t.Context(), 1)
		require.NoError(t, err)
		require.Equal(t, "4", b.Balance)
		require.True(t, batch[0].ID.IsZero(), "the caller's transfers were changed")

		// An empty batch is no error.
		results, err := c.TransferBatch(t.Context(), nil)
		require.NoError(t, err)
		require.Empty(t, results)
	})
}

func TestTransferBatchEndsWithItsContext(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 2, 3, 1) // connects
		n.set(func() { n.mute[1], n.mute[2], n.mute[3] = true, true, true })
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		got, err := c.TransferBatch(ctx, []Transfer{
			{From: 1, To: 2, Amount: Units(1)}, {From: 11, To: 12, Amount: Units(1)},
		})
		require.ErrorIs(t, err, ErrUnknownOutcome)

		// Only the transfer on the silent cluster waited for the context.
		require.Equal(t, Unknown, got[0].Outcome)
		require.Equal(t, Committed, got[1].Outcome)
		require.Less(t, got[1].Latency, got[0].Latency)
	})
}

func TestTransferBatchOfAClosedClient(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		c.Close()
		_, err := c.TransferBatch(t.Context(), []Transfer{{From: 1, To: 2}})
		require.ErrorIs(t, err, ErrClosed)
	})
}

// A retry that omits the payment's text is still the same payment. A retry with a different amount
// is a conflict.
func TestBatchRetryWithoutTextIsReportedAsCommitted(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		for _, to := range []Account{2, 11} {
			x := Transfer{ID: NewID(), From: 1, To: to, Amount: Units(1), Note: Note{Reference: "rent"}}
			_, err := c.Transfer(t.Context(), x)
			require.NoError(t, err)

			// Both batch calls report the retry without text as committed.
			x.Note = Note{}
			rs, err := c.TransferBatch(t.Context(), []Transfer{x})
			require.NoError(t, err, "to %s", to)
			require.Equal(t, Committed, rs[0].Outcome, "to %s", to)
			tally, err := c.TransferMany(t.Context(), []Transfer{x})
			require.NoError(t, err, "to %s, of many", to)
			require.Empty(t, tally.Others, "to %s, of many", to)
			require.Len(t, tally.Committed, 1, "to %s, of many", to)

			// Another amount is a conflict.
			x.Amount = Units(2)
			rs, _ = c.TransferBatch(t.Context(), []Transfer{x})
			require.Equal(t, ReasonIDConflict, rs[0].Reason, "another payment to %s", to)
		}
	})
}
