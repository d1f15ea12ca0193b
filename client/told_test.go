package client

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/lab/fixtures/sessiontest"
)

// The transfer has committed, but its cluster stays silent until the caller's context ends.
func TestTimedOutLookupIsNotReportedAsNotFound(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		r := mustTransfer(t, c, 11, 12, 1)
		n.set(func() { n.mute[4], n.mute[5], n.mute[6] = true, true, true })
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		got, err := c.GetTransfer(ctx, r.Transfer.ID)

		// The lookup may fail, but must not deny that the transfer exists.
		if err == nil && got.Error == nil {
			require.NotEqual(t, NotFound, got.Outcome)
		}
	})
}

// Two payments share an id. C1 has refused one, and the other has YES votes from C2 and C3. C3 is
// silent during the cancellation.
func TestCancelFailsIfAnotherPaymentMayHaveCommitted(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, _ *Client) {
		// The bank needs a third cluster.
		top := smallTopology()
		third := shard.Cluster{Shard: 3, Range: shard.Range{First: 21, Last: 30}}
		for i := 7; i <= 9; i++ {
			third.Servers = append(third.Servers, shard.Server{ID: shard.ServerID(i), Addr: "127.0.0.1:" + []string{"9007", "9008", "9009"}[i-7]})
		}
		top.Clusters = append(top.Clusters, third)
		n := newNetwork()
		n.bank = sessiontest.New(top)
		c := n.open(t, Options{})
		defer c.Close()

		// Send both payments, and cancel their id.
		id := NewID()
		r, _ := c.Transfer(t.Context(), Transfer{ID: id, From: 1, To: 2, Amount: Units(100)})
		require.Equal(t, Aborted, r.Outcome)
		b := Transfer{ID: id, From: 11, To: 21, Amount: Units(3)}
		n.prepare(2, b)
		n.prepare(3, b) // all votes are YES: it is committed
		n.set(func() { n.mute[7], n.mute[8], n.mute[9] = true, true, true })
		_, err := c.Cancel(t.Context(), id)
		require.Error(t, err, "Cancel promises that nothing is applied")

		// The second payment has indeed committed.
		n.set(func() { clear(n.mute) })
		<-time.After(3 * time.Second)
		r, _ = c.Resolve(t.Context(), id)
		require.Equal(t, Committed, r.Outcome)
	})
}

// Some payments of the batch have committed when the client is closed, so the caller needs the
// results as well as the error.
func TestCloseDuringABatchKeepsItsResults(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 1, 2, 1)
		mustTransfer(t, c, 13, 14, 1)

		// The batch begins with five transfers on C1, and then waits for the silent C2.
		var ts []Transfer
		for range 5 {
			ts = append(ts, Transfer{From: 1, To: 2, Amount: Units(1), Note: Note{Reference: "x"}})
		}
		for range chunkTransfers*chunksAtOnce + 1 {
			ts = append(ts, Transfer{From: 13, To: 14, Amount: Units(1), Note: Note{Reference: "y"}})
		}
		ts = append(ts, Transfer{From: 3, To: 4, Amount: Units(1)})
		n.set(func() { n.mute[4], n.mute[5], n.mute[6] = true, true, true })
		var wg sync.WaitGroup
		wg.Go(func() {
			<-time.After(time.Second)
			c.Close()
		})
		rs, err := c.TransferBatch(t.Context(), ts)
		wg.Wait()

		// Those five have committed, so ErrClosed must come with results.
		c2 := n.open(t, Options{})
		defer c2.Close()
		b, _ := c2.Balance(t.Context(), 2)
		require.Equal(t, "16", b.Balance)
		if errors.Is(err, ErrClosed) {
			require.NotEmpty(t, rs)
		}
	})
}

func TestFindAllResolvesMoreNamesThanItCaches(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		var os []Opening
		var names []string
		for i := range 1100 {
			names = append(names, fmt.Sprintf("shop:%d", i)) // one owner, so one cluster
			os = append(os, Opening{Name: names[i]})
		}
		_, err := c.OpenAccounts(t.Context(), os...)
		require.NoError(t, err)
		c2 := n.open(t, Options{})
		defer c2.Close()
		c2.accounts.Limit = 100
		_, err = c2.FindAll(t.Context(), names...)
		require.NoError(t, err, "all are there")
	})
}

// The first reply to a refused payment is lost, and the client resends the payment. Result.Already
// must stay zero, because the refusal happened during this call.
func TestResentRefusalIsNotReportedAsEarlier(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		// lose drops the next reply that has a refusal.
		lose := func() {
			once := false
			n.set(func() {
				n.editReply = func(to shard.ServerID, r *wire.Reply) error {
					if len(r.Results) == 1 && r.Results[0].State == ledger.Aborted && !once {
						once = true
						return errors.New("connection broke")
					}
					return nil
				}
			})
		}
		mustTransfer(t, c, 1, 2, 1)
		lose()
		rs, err := c.TransferBatch(t.Context(), []Transfer{{From: 1, To: 2, Amount: Units(100)}})
		require.True(t, rs[0].Already.IsZero(), "batch: %v, want Result.Already to be zero", err)
		lose()
		r, err := c.Transfer(t.Context(), Transfer{ID: NewID(), From: 1, To: 2, Amount: Units(100)})
		require.True(t, r.Already.IsZero(), "single: %v, want Result.Already to be zero", err)
	})
}

// C2 rejects the first transfer as a bad request. The second must still wait for C1, which is
// silent for 5 of the 30 seconds.
func TestRejectedTransferDoesNotShortenOtherDeadlines(t *testing.T) {
	inBubble(t, Options{Deadline: 30 * time.Second}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 1, 11, 1)
		<-time.After(100 * time.Millisecond)
		n.set(func() {
			n.mute[1], n.mute[2], n.mute[3] = true, true, true
			n.bank.Status[2] = wire.StatusBadRequest
		})
		go func() {
			<-time.After(5 * time.Second)
			n.set(func() { clear(n.mute); n.down[1] = true })
			n.set(func() { clear(n.down) })
		}()
		rs, _ := c.TransferBatch(t.Context(), []Transfer{{From: 1, To: 12, Amount: Units(1)}, {From: 3, To: 4, Amount: Units(1)}})
		require.Equal(t, Committed, rs[1].Outcome)
	})
}

func TestRejectedRequestNamesTheServer(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() {
			n.bank.Leaders[1] = 2
			n.editReply = func(to shard.ServerID, r *wire.Reply) error {
				if to == 2 {
					*r = wire.Reply{Request: r.Request, Status: wire.StatusBadRequest, Text: "no", Leader: 2}
				}
				return nil
			}
		})
		_, err := c.Balance(t.Context(), 1)
		require.Equal(t, "server 2 refused the request: no", err.Error(), "server 2 has refused")
	})
}

// Each round reads a statement up to a given time, and makes a different request fail.
func TestHistoryRepeatsNoLineAfterAFailedRequest(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		for i := range 900 {
			from, to := uint64(1), uint64(2)
			if i%2 == 1 {
				from, to = to, from
			}
			mustTransfer(t, c, from, to, 1)
		}
		for fail := 20; fail <= 220; fail += 20 {
			asked := 0
			n.set(func() {
				n.editReply = func(to shard.ServerID, r *wire.Reply) error {
					if asked++; asked == fail {
						*r = wire.Reply{Request: r.Request, Status: wire.StatusBadRequest, Text: "no"}
					}
					return nil
				}
			})

			// Read until the end, or until the failure is reported.
			o := HistoryOptions{Limit: 700, To: time.Now().Add(24 * 365 * 100 * time.Hour)}
			seen := map[uint64]bool{}
			for {
				h, err := c.History(t.Context(), 1, o)
				if err != nil || h.Error != nil {
					break // the failure was reported
				}
				for _, l := range h.Lines {
					require.False(t, seen[l.Row], "request %d failed without an error, and line %d appears twice", fail, l.Row)
					seen[l.Row] = true
				}
				o.Cursor = h.Next
				if h.Next == "" {
					break
				}
			}

			// The statement was long enough to reach the failing request.
			n.set(func() {
				assert.GreaterOrEqual(t, asked, fail)
			})
		}
	})
}
