package client

import (
	"testing"
	"time"
)

// GetTransfer names the hold of a capture, even if the payee is on another cluster. It names no
// hold for an ordinary transfer with the same user data.
func TestCaptureReportsItsHold(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		mustTransfer(t, c, 12, 13, 1) // so that a row of C2 has the number of the hold's row on C1
		for _, to := range []Account{2, 11} {
			h, err := c.PlaceHold(t.Context(), Hold{ID: NewID(), From: 1, To: to, Amount: Units(3), End: time.Unix(1_900_000_000, 0)})
			if err != nil {
				t.Fatal(err)
			}
			paid, err := c.CaptureHold(t.Context(), Capture{Hold: h.Transfer.ID, Amount: Units(2)})
			if err != nil {
				t.Fatal(err)
			}
			if r, err := c.GetTransfer(t.Context(), paid.Transfer.ID); err != nil || r.Hold != h.Transfer.ID.String() || r.Outcome != Committed {
				t.Errorf("captured for %s: %+v, %v", to, r, err)
			}
			other, _ := c.Transfer(t.Context(), Transfer{From: 1, To: to, Amount: Units(1), UserData: paid.Transfer.UserData})
			if r, err := c.GetTransfer(t.Context(), other.Transfer.ID); err != nil || r.Hold != "" || r.Outcome != Committed {
				t.Errorf("a transfer to %s: %+v, %v", to, r, err)
			}
		}
	})
}
