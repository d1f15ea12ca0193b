package client

import (
	"errors"
	"strings"
	"testing"
	"time"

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
		start := time.Now()
		_, transferErr := c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(1)})
		n.set(func() {
			if requests != 1 || time.Since(start) > 0 {
				t.Errorf("%d requests in %v, want 1 request and no delay: the client must not retry or cancel the id", requests, time.Since(start))
			}
		})
		for _, err := range []error{transferErr, c.openError(t.Context(), &full, &Opening{Name: "ann:eur"})} {
			e := apiError(t, err, CodeUnavailable)
			if errors.Is(err, ErrRefused) || !e.Retryable || e.Cause != CauseMemoryFull || !strings.Contains(e.Message, "has no memory for more accounts or holds") {
				t.Errorf("got %+v, want a retryable error with CauseMemoryFull", *e)
			}
		}
	})
}
