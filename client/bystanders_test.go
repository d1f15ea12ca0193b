package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/conn"
)

// A lookup waits briefly for a cluster that takes no part, since that cluster may have another
// payment under the id. It does not wait for a cluster that is known to be down.
func TestLookupDoesNotWaitForABystanderThatIsDown(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		id := mustTransfer(t, c, 1, 2, 3).Transfer.ID
		n.set(func() { n.mute[4], n.mute[5], n.mute[6] = true, true, true })
		lookUp := func(want time.Duration) {
			t.Helper()
			start := time.Now()
			r, err := c.GetTransfer(t.Context(), id)
			took := time.Since(start)
			require.NoError(t, err)
			require.Equal(t, Committed, r.Outcome)
			require.Nil(t, r.Error)
			require.Equal(t, want, took)
		}

		// Only the first lookup waits for the silent cluster.
		lookUp(conn.StragglerWait)
		<-time.After(time.Second) // on the fake clock
		lookUp(0)
		<-time.After(time.Minute)
		lookUp(0)
	})
}

// Resolve would report the other payment's outcome, so the advice must be a retry.
func TestUnconfirmedConflictAdvisesARetry(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		id := mustTransfer(t, c, 1, 2, 3).Transfer.ID
		n.set(func() { n.down[4], n.down[5], n.down[6] = true, true, true })
		_, err := c.Transfer(t.Context(), Transfer{ID: id, From: 3, To: 4, Amount: Units(1)})
		require.ErrorIs(t, err, ErrUnknownOutcome)
		require.ErrorContains(t, err, "repeat the request")
		require.NotContains(t, err.Error(), "resolve")
	})
}
