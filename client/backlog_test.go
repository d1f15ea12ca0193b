package client

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/wire"
)

// slowLink delivers one reply every 100 ms.
type slowLink struct{ conn.Link }

func (l slowLink) Receive() (wire.Message, error) {
	m, err := l.Link.Receive()
	<-time.After(100 * time.Millisecond)
	return m, err
}

// backlog returns transfers that commit in any order. Their user data is their position plus 1.
func backlog(n int) []Transfer {
	ts := make([]Transfer, n)
	for i := range ts {
		ts[i] = Transfer{From: World, To: Account(1 + i%10), Amount: Units(1), UserData: uint64(i + 1)}
	}
	return ts
}

// The bank needs several deadlines for the backlog, and the callers submit all of it before any of
// them looks at a result.
func TestBacklogLongerThanTheDeadlineCommits(t *testing.T) {
	for name, size := range map[string]int{"single transfers": 1, "small batches": 5, "one batch": 400} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNetwork()
				n.hook.Topology = n.bank.Topology
				c, err := OpenWith(clienthook.With(t.Context(), n.hook), "", Options{MaxInFlight: 4, dial: func(ctx context.Context, addr string) (conn.Link, wire.HelloReply, error) {
					link, hello, err := n.dial(ctx, addr)
					return slowLink{link}, hello, err
				}})
				require.NoError(t, err)
				defer c.Close()

				// Queue 400 transfers for a slow bank.
				ts, results := backlog(400), make([]Result, 400)
				var wg sync.WaitGroup
				for i := 0; i < len(ts); i += size {
					wg.Go(func() {
						if size == 1 {
							results[i], _ = c.Transfer(t.Context(), ts[i])
						} else {
							some, _ := c.TransferBatch(t.Context(), ts[i:i+size])
							copy(results[i:], some)
						}
					})
					synctest.Wait()
				}

				// A read does not wait behind the backlog.
				start := time.Now()
				_, err = c.Balance(t.Context(), 1)
				require.NoError(t, err)
				require.LessOrEqual(t, time.Since(start), time.Second)

				// Every transfer commits, and its result is in the right place.
				wg.Wait()
				for i := range results {
					r := &results[i]
					require.Equal(t, Committed, r.Outcome, "transfer %d", i)
					require.Equal(t, ts[i].UserData, r.Transfer.UserData, "transfer %d", i)
				}
			})
		})
	}
}

func TestWaitingTransfersEndUnsent(t *testing.T) {
	for name, x := range map[string]struct {
		end    func(c *Client, cancel func())
		within time.Duration
	}{
		"with their context": {func(_ *Client, cancel func()) { cancel() }, 0},
		"with the client":    {func(c *Client, _ func()) { c.Close() }, time.Second},
		"in an outage":       {func(*Client, func()) {}, 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, Options{MaxInFlight: 4}, func(t *testing.T, n *network, c *Client) {
				mustTransfer(t, c, 2, 3, 1) // connects
				n.set(func() { n.mute[1], n.mute[2], n.mute[3] = true, true, true })
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()

				// Only the first four transfers of a batch are sent to the silent cluster.
				var wg sync.WaitGroup
				wg.Go(func() {
					results, _ := c.TransferBatch(ctx, backlog(40))
					for i := range results {
						assert.Equal(t, map[bool]Outcome{true: Unknown, false: Unavailable}[i < 4], results[i].Outcome, "transfer %d", i)
					}
				})
				synctest.Wait()

				// A single transfer waits behind them, and is never sent.
				wg.Go(func() {
					r, err := c.Transfer(ctx, backlog(1)[0])
					assert.ErrorIs(t, err, ErrUnavailable)
					assert.Equal(t, CauseOverloaded, r.Cause)
				})
				synctest.Wait()

				// Both calls end in time.
				start := time.Now()
				x.end(c, cancel)
				wg.Wait()
				require.LessOrEqual(t, time.Since(start), x.within)
			})
		})
	}
}
