package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/network/keys"
)

func TestCancellingWithTheWrongPayerIsRefusedOnEveryCluster(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		hold, _ := twoHolds()
		for range 2 {
			_, err := c.PlaceHold(t.Context(), hold)
			wantError(t, "the hold", err, nil)
			for _, wrong := range []Account{3, 11} {
				_, err = c.CancelHold(t.Context(), hold.ID, wrong)
				wantError(t, "cancelling from "+wrong.String(), err, ErrIDConflict)
			}
		}

		// The hold is still open, and its real payer can cancel it.
		_, err := c.CaptureHold(t.Context(), Capture{Hold: hold.ID, To: 11, Amount: Units(1)})
		wantError(t, "a capture", err, nil)
		h, err := c.CancelHold(t.Context(), hold.ID, hold.From)
		require.NoError(t, err)
		require.Equal(t, "ended", h.Status)
	})
}

func TestCancellingAHoldNeedsOnlyThePayersCluster(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		muteFirstCluster(n, true)
		start := time.Now()
		h, err := c.CancelHold(t.Context(), NewID(), 11)
		waited := time.Since(start)
		require.NoError(t, err)
		require.Equal(t, HoldCancelled, h.Status)
		require.LessOrEqual(t, waited, 2*c.holdWait)
	})
}

func TestCancellingAHoldRequiresTheRightTransfer(t *testing.T) {
	for rights, want := range map[keys.Rights]error{
		keys.Support:               ErrUnauthorised,
		keys.Refund:                ErrUnauthorised,
		keys.Support | keys.Refund: ErrUnauthorised,
		keys.Transfer:              nil,
	} {
		inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
			hold, _ := twoHolds()
			_, err := c.PlaceHold(t.Context(), hold)
			wantError(t, "the hold", err, nil)
			staff := n.open(t, Options{Token: signedToken(t, rights)})
			defer staff.Close()
			for _, id := range []ID{hold.ID, NewID()} {
				_, err = staff.CancelHold(t.Context(), id, hold.From)
				wantError(t, rights.String(), err, want)
			}
		})
	}
}
