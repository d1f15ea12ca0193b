package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// A leader that lacks memory refuses a request without recording its id, so a later retry can
// succeed. The client must return a retryable error at once, and must not cancel the id. The test
// runs on a fake clock, which advances only if the client waits.
func TestLackOfMemoryIsRetryable(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 2, 3, 1) // connects
		full := wire.Result{Code: ledger.ResultDefer, Reason: ledger.ReasonFull}
		requests := 0
		n.set(func() {
			n.editReply = func(_ shard.ServerID, r *wire.Reply) error {
				requests++
				*r = wire.Reply{Request: r.Request, Status: wire.StatusOK, Results: []wire.Result{full}}
				return nil
			}
		})

		// The client sends one request, and does not wait.
		start := time.Now()
		_, transferErr := c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(1)})
		n.set(func() {
			assert.Equal(t, 1, requests)
			assert.Zero(t, time.Since(start))
		})

		// Transfers and openings report the same cause.
		for _, err := range []error{transferErr, c.openError(t.Context(), &full, &Opening{Name: "ann:eur"})} {
			e := apiError(t, err, CodeUnavailable)
			require.NotErrorIs(t, err, ErrRefused)
			require.True(t, e.Retryable)
			require.Equal(t, CauseMemoryFull, e.Cause)
			require.Contains(t, e.Message, "has no memory for more accounts or holds")
		}
	})
}
