package client

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/wire"
)

// The client is closed in the middle of a batch that mixes transfers with and without text.
func TestUnfinishedResultsOfAClosedBatchReportErrClosed(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		mustTransfer(t, c, 13, 14, 1)
		var ts []Transfer
		for range chunkTransfers*chunksAtOnce + 5 {
			ts = append(ts, Transfer{From: 13, To: 14, Amount: Units(1), Note: Note{Reference: "y"}})
		}
		ts = append(ts, Transfer{From: 3, To: 4, Amount: Units(1)})
		n.set(func() { n.mute[4], n.mute[5], n.mute[6] = true, true, true })
		time.AfterFunc(time.Second, func() { c.Close() })
		rs, _ := c.TransferBatch(t.Context(), ts)
		for i := range rs {
			// Err must not panic on any result.
			err := rs[i].Err()
			if rs[i].Outcome == "" {
				require.ErrorIs(t, err, ErrClosed, "%d", i)
			}
		}
	})
}

// farConn is a connection with a long round-trip time.
type farConn struct{ *memoryConn }

func (c farConn) Receive() (wire.Message, error) {
	m, err := c.memoryConn.Receive()
	if c.server >= 4 {
		<-time.After(350 * time.Millisecond)
	}
	return m, err
}

// Each reply takes about a third of a second.
func TestEventsArriveFromADistantCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		n.hook.Topology = n.bank.Topology
		c, err := OpenWith(clienthook.With(t.Context(), n.hook), "", Options{dial: func(ctx context.Context, addr string) (conn.Link, wire.HelloReply, error) {
			k, hello, err := n.dial(ctx, addr)
			if err != nil {
				return k, hello, err
			}
			return farConn{k.(*memoryConn)}, hello, nil
		}})
		require.NoError(t, err)
		defer c.Close()
		mustTransfer(t, c, 11, 12, 1)

		// The event arrives within 100 queries.
		after := ""
		for range 100 {
			e, err := c.Events(t.Context(), after)
			require.NoError(t, err)
			if len(e.Events) > 0 {
				return
			}
			after = e.Next
			<-time.After(200 * time.Millisecond)
		}
		t.Error("no event after 100 queries")
	})
}
