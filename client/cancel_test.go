package client

import (
	"errors"
	"strings"
	"testing"
	"time"
)

// The silent cluster has committed a payment under the id. Cancel must not promise that the id is
// never applied, even if the other cluster has refused a different payment under it.
func TestCancelIsUnknownWhileAClusterIsSilent(t *testing.T) {
	for _, twice := range []bool{false, true} {
		inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
			id := NewID()
			if twice {
				if r, _ := c.Transfer(t.Context(), Transfer{ID: id, From: 1, To: 2, Amount: Units(100)}); r.Outcome != Aborted {
					t.Fatal(r.Outcome)
				}
			}
			if r, _ := c.Transfer(t.Context(), Transfer{ID: id, From: 11, To: 12, Amount: Units(3)}); r.Outcome != Committed {
				t.Fatal(r.Outcome)
			}
			n.set(func() { n.mute[4], n.mute[5], n.mute[6] = true, true, true })
			r, err := c.Cancel(t.Context(), id)
			e := apiError(t, err, CodeUnknown)
			if r.Outcome != Unknown || r.Shard != 2 || e.ID != id.String() || e.Hint != "raftbank cancel "+e.ID || !strings.Contains(e.Message, "C2 did not answer") {
				t.Errorf("given to two payments: %t: %+v, %+v", twice, r, e)
			}
			n.set(func() { clear(n.mute) })
			if r, err := c.Cancel(t.Context(), id); !errors.Is(err, ErrCommitted) || r.Transfer.From != 11 {
				t.Errorf("given to two payments: %t: %+v, %v", twice, r, err)
			}
		})
	}
}

// The test cancels a refused payment and a half-prepared one, both known only to C1. Later payments
// under their ids must be refused on C2 as well.
func TestCancelledIDIsRefusedOnEveryCluster(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		refused := mustTransfer(t, c, 1, 2, 100).Transfer
		half := Transfer{ID: NewID(), From: 3, To: 13, Amount: Units(1)}
		n.prepare(1, half)
		for _, x := range []Transfer{refused, half} {
			if r, err := c.Cancel(t.Context(), x.ID); err != nil || r.Outcome != Aborted || r.Transfer.From != x.From || r.Latency > time.Second {
				t.Errorf("%s -> %s: %+v, %v", x.From, x.To, r, err)
			}
			if r, _ := c.Transfer(t.Context(), Transfer{ID: x.ID, From: 11, To: 12, Amount: Units(1)}); r.Outcome != Aborted {
				t.Errorf("%s -> %s is cancelled, and another payment with its id is %s", x.From, x.To, r.Outcome)
			}
		}
	})
}

// TestRefuseKeepsFirstAnswer: the reason that used up an id is the answer to everything sent later.
func TestRefuseKeepsFirstAnswer(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		for _, first := range []Reason{ReasonNoAccount, ReasonNoHold, ReasonCancelled} {
			id := NewID()
			r, err := c.Refuse(t.Context(), id, first)
			if first == ReasonCancelled {
				apiError(t, err, CodeUsage)
				r, err = c.Cancel(t.Context(), id)
			}
			if err != nil || r.Reason != first {
				t.Fatalf("%s: %+v, %v", first, r, err)
			}
			within, _ := c.Transfer(t.Context(), Transfer{ID: id, From: 1, To: 2, Amount: Units(1)})
			across, _ := c.Transfer(t.Context(), Transfer{ID: id, From: 1, To: 12, Amount: Units(1)})
			resolved, _ := c.Resolve(t.Context(), id)
			cancelled, _ := c.Cancel(t.Context(), id)
			refused, _ := c.Refuse(t.Context(), id, ReasonNoAccount)
			for i, r := range []Result{within, across, resolved, cancelled, refused} {
				if r.Outcome != Aborted || r.Reason != first || strings.Contains(r.Why(), "account 0") {
					t.Errorf("%s, answer %d: %s, %s: %s", first, i, r.Outcome, r.Reason, r.Why())
				}
			}
		}
	})
}

// Under a new id, a cancelled order would be paid after all.
func TestCancelledIDGetsNoAdviceToUseANewOne(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.bank.NowNs = booksStart.UnixNano() })
		raiseLevel(t, c)
		unsent := Transfer{ID: NewID(), From: 1, To: 2, Amount: Units(1)}
		half := Transfer{ID: NewID(), From: 3, To: 13, Amount: Units(1)}
		n.prepare(1, half)
		ok[Result](t)(c.Cancel(t.Context(), unsent.ID))
		ok[Result](t)(c.Cancel(t.Context(), half.ID))
		for _, x := range []Transfer{unsent, half} {
			_, err := c.Transfer(t.Context(), x)
			if !errors.Is(err, ErrCancelled) || strings.Contains(err.Error(), "new id") {
				t.Errorf("%s -> %s: %v, want ErrCancelled without the advice to use a new id", x.From, x.To, err)
			}
		}
	})
	cancelled := &idHolder{difference: "without overdraw", outcome: Aborted, reason: ReasonCancelled}
	r := Result{Reason: ReasonIDConflict, holder: cancelled}
	if got, want := r.Why(), "this id belongs to a cancelled transfer with the same parts, but without overdraw"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
