package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// GetTransfer names the hold of a capture, even if the payee is on another cluster. It names no
// hold for an ordinary transfer with the same user data.
func TestCaptureReportsItsHold(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		mustTransfer(t, c, 12, 13, 1) // so that a row of C2 has the number of the hold's row on C1
		for _, to := range []Account{2, 11} {
			h, err := c.PlaceHold(t.Context(), Hold{ID: NewID(), From: 1, To: to, Amount: Units(3), End: time.Unix(1_900_000_000, 0)})
			require.NoError(t, err)
			paid, err := c.CaptureHold(t.Context(), Capture{Hold: h.Transfer.ID, Amount: Units(2)})
			require.NoError(t, err)
			r, err := c.GetTransfer(t.Context(), paid.Transfer.ID)
			require.NoError(t, err, "captured for %s", to)
			require.Equal(t, h.Transfer.ID.String(), r.Hold, "captured for %s", to)
			require.Equal(t, Committed, r.Outcome, "captured for %s", to)

			// An ordinary transfer copies the capture's user data.
			other, _ := c.Transfer(t.Context(), Transfer{From: 1, To: to, Amount: Units(1), UserData: paid.Transfer.UserData})
			r, err = c.GetTransfer(t.Context(), other.Transfer.ID)
			require.NoError(t, err, "a transfer to %s", to)
			require.Empty(t, r.Hold, "a transfer to %s", to)
			require.Equal(t, Committed, r.Outcome, "a transfer to %s", to)
		}
	})
}
