package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// twoHolds returns holds with one id whose payers are on different clusters.
func twoHolds() (first, second Hold) {
	first = Hold{ID: NewID(), From: 1, To: 2, Amount: Units(8), End: time.Unix(1_900_000_000, 0), Note: Note{Reference: "text"}}
	second = first
	second.From, second.To = 11, 12
	return first, second
}

func muteFirstCluster(n *network, mute bool) {
	n.set(func() {
		for s := shard.ServerID(1); s <= 3; s++ {
			n.mute[s] = mute
		}
	})
}

func wantError(t *testing.T, what string, got, want error) {
	t.Helper()
	require.ErrorIs(t, got, want, what)
}

// TestSecondHoldIsRefused checks that a hold cannot reuse the id of a hold on another cluster. The
// refusal must stay final while the first cluster is silent.
func TestSecondHoldIsRefused(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		ctx := t.Context()
		first, second := twoHolds()
		for range 2 {
			_, err := c.PlaceHold(ctx, first)
			wantError(t, "first hold", err, nil)
			_, err = c.PlaceHold(ctx, second)
			wantError(t, "second hold", err, ErrIDConflict)
		}

		// The id means the first hold.
		r, err := c.CaptureHold(ctx, Capture{Hold: first.ID, To: 2, Amount: Units(1)})
		require.NoError(t, err)
		require.Equal(t, Account(1), r.Transfer.From)
		_, err = c.Cancel(ctx, first.ID)
		wantError(t, "cancel", err, ErrCommitted)

		// The second hold stays refused without the first one's cluster.
		muteFirstCluster(n, true)
		_, err = c.PlaceHold(ctx, second)
		wantError(t, "second hold during an outage", err, ErrRefused)
	})
}

func TestAmbiguousHold(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		ctx := t.Context()
		first, second := twoHolds()
		id := first.ID
		capture := func(q Capture, from, to Account) {
			t.Helper()
			r, err := c.CaptureHold(ctx, q)
			require.NoError(t, err)
			require.Equal(t, from, r.Transfer.From)
			require.Equal(t, to, r.Transfer.To)
		}

		// The first hold has one capture that commits, and one that is refused.
		_, err := c.PlaceHold(ctx, first)
		wantError(t, "first hold", err, nil)
		early := Capture{ID: NewID(), Hold: id, Amount: Units(1)}
		capture(early, 1, 2)
		tooLarge := Capture{ID: NewID(), Hold: id, Amount: Units(9)}
		_, err = c.CaptureHold(ctx, tooLarge)
		wantError(t, "large capture", err, ErrHoldExceeded)

		// While its cluster is silent, the second hold takes the same id.
		muteFirstCluster(n, true)
		_, err = c.PlaceHold(ctx, second)
		wantError(t, "second hold during an outage", err, nil)
		_, err = c.CaptureHold(ctx, Capture{Hold: id, To: 2, Amount: Units(1)})
		wantError(t, "capture for the first payee during the outage", err, ErrUnavailable)
		muteFirstCluster(n, false)
		<-time.After(time.Minute)

		// The id alone no longer selects a hold.
		late := Capture{ID: NewID(), Hold: id, To: 2, Amount: Units(2)}
		_, err = c.CaptureHold(ctx, late)
		wantError(t, "new capture", err, ErrHoldAmbiguous)
		_, err = c.ReleaseHold(ctx, id)
		wantError(t, "release", err, ErrHoldAmbiguous)
		_, err = c.FindHold(ctx, id)
		wantError(t, "lookup", err, ErrHoldAmbiguous)
		_, err = c.CaptureHold(ctx, Capture{Hold: id, From: 3, Amount: Units(1)})
		wantError(t, "capture from a third account", err, ErrNoHold)

		// Retries still get their first answers, and new captures work if they name the payer.
		capture(early, 1, 2)
		_, err = c.CaptureHold(ctx, tooLarge)
		wantError(t, "retry of the large capture", err, ErrHoldExceeded)
		late.From = 1
		capture(late, 1, 2)
		capture(Capture{Hold: id, From: 11, Amount: Units(4)}, 11, 12)
		for _, h := range []Hold{first, second} {
			_, err = c.PlaceHold(ctx, h)
			wantError(t, "retry of a hold", err, nil)
		}

		// Cancelling and erasing need no payer.
		_, err = c.Cancel(ctx, id)
		wantError(t, "cancel", err, ErrCommitted)
		_, err = c.Erase(ctx, Erasure{IDs: []ID{id}})
		wantError(t, "erase", err, nil)

		// Each hold is still open, has lost its text, and is released by naming its payer.
		for _, want := range []HoldInfo{{From: "1", Captured: "3"}, {From: "11", Captured: "4"}} {
			h, err := c.SelectHold(ctx, HoldQuery{ID: id, From: want.Payer()})
			require.NoError(t, err)
			require.Equal(t, "held", h.Status)
			require.Empty(t, ParseNote(h.Text).Reference)
			h, err = c.ReleaseHoldFrom(ctx, id, want.Payer())
			require.NoError(t, err)
			require.Equal(t, "ended", h.Status)
			require.Equal(t, want.From, h.From)
			require.Equal(t, want.Captured, h.Captured)
			_, err = c.ReleaseHold(ctx, id)
			wantError(t, "release after one hold has ended", err, ErrHoldAmbiguous)
		}
	})
}

// TestIDReusedAcrossClusters reuses the id of a transfer within C1 for one between C1 and C2. The
// conflict is certain even while C2 still has the second transfer prepared.
func TestIDReusedAcrossClusters(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		second := Transfer{ID: mustTransfer(t, c, 1, 2, 1).Transfer.ID, From: 1, To: 11, Amount: Units(1)}
		n.prepare(2, second)
		// The abort has not reached C2 when the client looks the id up.
		res := Result{Transfer: second, Outcome: Aborted, Reason: ReasonIDConflict}
		op, err := c.operation(t.Context(), nil, &second, ledger.KindTransfer)
		wantError(t, "operation", err, nil)
		c.recogniseRetry(t.Context(), op, &res)
		wantError(t, "second transfer", res.Err(), ErrIDConflict)
	})
}
