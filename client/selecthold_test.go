package client

import (
	"errors"
	"testing"
	"time"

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
	if !errors.Is(got, want) {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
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
		r, err := c.CaptureHold(ctx, Capture{Hold: first.ID, To: 2, Amount: Units(1)})
		if err != nil || r.Transfer.From != 1 {
			t.Errorf("capture: %+v, %v; want account 1 as the payer", r.Transfer, err)
		}
		_, err = c.Cancel(ctx, first.ID)
		wantError(t, "cancel", err, ErrCommitted)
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
			if r, err := c.CaptureHold(ctx, q); err != nil || r.Transfer.From != from || r.Transfer.To != to {
				t.Fatalf("capture %+v: %+v, %v", q, r.Transfer, err)
			}
		}
		_, err := c.PlaceHold(ctx, first)
		wantError(t, "first hold", err, nil)
		early := Capture{ID: NewID(), Hold: id, Amount: Units(1)}
		capture(early, 1, 2)
		tooLarge := Capture{ID: NewID(), Hold: id, Amount: Units(9)}
		_, err = c.CaptureHold(ctx, tooLarge)
		wantError(t, "large capture", err, ErrHoldExceeded)

		muteFirstCluster(n, true)
		_, err = c.PlaceHold(ctx, second)
		wantError(t, "second hold during an outage", err, nil)
		_, err = c.CaptureHold(ctx, Capture{Hold: id, To: 2, Amount: Units(1)})
		wantError(t, "capture for the first payee during the outage", err, ErrUnavailable)
		muteFirstCluster(n, false)
		<-time.After(time.Minute)

		late := Capture{ID: NewID(), Hold: id, To: 2, Amount: Units(2)}
		_, err = c.CaptureHold(ctx, late)
		wantError(t, "new capture", err, ErrHoldAmbiguous)
		_, err = c.ReleaseHold(ctx, id)
		wantError(t, "release", err, ErrHoldAmbiguous)
		_, err = c.FindHold(ctx, id)
		wantError(t, "lookup", err, ErrHoldAmbiguous)
		_, err = c.CaptureHold(ctx, Capture{Hold: id, From: 3, Amount: Units(1)})
		wantError(t, "capture from a third account", err, ErrNoHold)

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
		_, err = c.Cancel(ctx, id)
		wantError(t, "cancel", err, ErrCommitted)
		_, err = c.EraseText(ctx, id)
		wantError(t, "erase", err, nil)

		for _, want := range []HoldInfo{{From: "1", Captured: "3"}, {From: "11", Captured: "4"}} {
			h, err := c.SelectHold(ctx, HoldQuery{ID: id, From: want.Payer()})
			if err != nil || h.Status != "held" || ParseNote(h.Text).Reference != "" {
				t.Fatalf("before the release: %+v, %v", h, err)
			}
			h, err = c.ReleaseHoldFrom(ctx, id, want.Payer())
			if err != nil || h.Status != "ended" || h.From != want.From || h.Captured != want.Captured {
				t.Fatalf("release: %+v, %v", h, err)
			}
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
