package client

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// TestNoTimerRefusesAForcedRequest loses every copy of a request, while anything that would use up
// its id gets through.
func TestNoTimerRefusesAForcedRequest(t *testing.T) {
	hold, payment := NewID(), NewID()
	end := time.Date(2099, 1, 1, 0, 0, 0, 0, time.UTC)
	requests := map[string]func(context.Context, *Client, ID) (Result, error){
		"transfer": func(ctx context.Context, c *Client, id ID) (Result, error) {
			return c.Transfer(ctx, Transfer{ID: id, From: 1, To: 2, Amount: Units(1), Force: true})
		},
		"all": func(ctx context.Context, c *Client, id ID) (Result, error) {
			return c.Transfer(ctx, Transfer{ID: id, From: 1, To: 2, All: true, Force: true})
		},
		"batch": func(ctx context.Context, c *Client, id ID) (Result, error) {
			rs, err := c.TransferBatch(ctx, []Transfer{{From: 3, To: 4, Amount: Units(1)}, {ID: id, From: 1, To: 2, Amount: Units(1), Force: true}})
			return rs[1], errors.Join(err, rs[1].Err())
		},
		"hold": func(ctx context.Context, c *Client, id ID) (Result, error) {
			return c.PlaceHold(ctx, Hold{ID: id, From: 1, To: 11, Amount: Units(1), End: end, Force: true})
		},
		"increase": func(ctx context.Context, c *Client, id ID) (Result, error) {
			return c.AdjustHold(ctx, Adjustment{ID: id, Hold: hold, Increase: Units(1), Force: true})
		},
		"capture": func(ctx context.Context, c *Client, id ID) (Result, error) {
			return c.CaptureHold(ctx, Capture{ID: id, Hold: hold, From: 1, To: 2, Amount: Units(1), Force: true, ReleaseRest: true})
		},
		"refund": func(ctx context.Context, c *Client, id ID) (Result, error) {
			return c.Refund(ctx, Refund{ID: id, Payment: payment, Amount: Units(1), Force: true})
		},
	}
	for name, send := range requests {
		for origin, id := range map[string]ID{"chosen": NewID(), "drawn": {}} {
			for _, patience := range []time.Duration{time.Second, time.Minute} {
				t.Run(fmt.Sprint(name, "/", origin, "/", patience), func(t *testing.T) {
					inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
						n.set(func() { n.bank.RaiseTo(ledger.Level) })
						_, held := c.PlaceHold(t.Context(), Hold{ID: hold, From: 1, To: 11, Amount: Units(2), End: end})
						_, paid := c.Transfer(t.Context(), Transfer{ID: payment, From: 1, To: 2, Amount: Units(2)})
						require.NoError(t, errors.Join(held, paid))

						// While the request is lost, its outcome is unknown.
						n.set(func() { n.lose = isTransferRequest })
						ctx, cancel := context.WithTimeout(t.Context(), patience)
						defer cancel()
						r, err := send(ctx, c, id)
						require.Equal(t, Unknown, r.Outcome, "%v", err)
						<-time.After(time.Minute) // for timers that outlive the call

						// The id is still unused, so a retry commits.
						n.set(func() { n.lose = nil })
						_, err = send(t.Context(), c, r.Transfer.ID)
						require.NoError(t, err)
					})
				})
			}
		}
	}
}

func isTransferRequest(m wire.Message) bool {
	_, ok := m.(*wire.TransferRequest)
	return ok
}
