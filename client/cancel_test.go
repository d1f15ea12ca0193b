package client

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The silent cluster has committed a payment under the id. Cancel must not promise that the id is
// never applied, even if the other cluster has refused a different payment under it.
func TestCancelIsUnknownWhileAClusterIsSilent(t *testing.T) {
	for _, twice := range []bool{false, true} {
		inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
			id := NewID()
			if twice {
				r, _ := c.Transfer(t.Context(), Transfer{ID: id, From: 1, To: 2, Amount: Units(100)})
				require.Equal(t, Aborted, r.Outcome)
			}
			r, _ := c.Transfer(t.Context(), Transfer{ID: id, From: 11, To: 12, Amount: Units(3)})
			require.Equal(t, Committed, r.Outcome)

			// While C2 is silent, the outcome is unknown, and the error says how to try again.
			n.set(func() { n.mute[4], n.mute[5], n.mute[6] = true, true, true })
			r, err := c.Cancel(t.Context(), id)
			e := apiError(t, err, CodeUnknown)
			which := fmt.Sprintf("given to two payments: %t", twice)
			require.Equal(t, Unknown, r.Outcome, which)
			require.Equal(t, 2, r.Shard, which)
			require.Equal(t, id.String(), e.ID, which)
			require.Equal(t, "raftbank cancel "+e.ID, e.Hint, which)
			require.Contains(t, e.Message, "C2 did not answer", which)

			// Once C2 answers, Cancel reports the commit.
			n.set(func() { clear(n.mute) })
			r, err = c.Cancel(t.Context(), id)
			require.ErrorIs(t, err, ErrCommitted, which)
			require.Equal(t, Account(11), r.Transfer.From, which)
		})
	}
}

// The test cancels a refused payment and a half-prepared one, both known only to C1. Later payments
// under their ids must be refused on C2 as well.
func TestCancelledIDIsRefusedOnEveryCluster(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		refused := mustDecline(t, c, 1, 2, 100).Transfer
		half := Transfer{ID: NewID(), From: 3, To: 13, Amount: Units(1)}
		n.prepare(1, half)
		for _, x := range []Transfer{refused, half} {
			r, err := c.Cancel(t.Context(), x.ID)
			require.NoError(t, err, "%s -> %s", x.From, x.To)
			require.Equal(t, Aborted, r.Outcome, "%s -> %s", x.From, x.To)
			require.Equal(t, x.From, r.Transfer.From, "%s -> %s", x.From, x.To)
			require.LessOrEqual(t, r.Latency, time.Second, "%s -> %s", x.From, x.To)

			// C2 refuses another payment under the id.
			r, _ = c.Transfer(t.Context(), Transfer{ID: x.ID, From: 11, To: 12, Amount: Units(1)})
			require.Equal(t, Aborted, r.Outcome, "%s -> %s", x.From, x.To)
		}
	})
}

// TestRefuseKeepsFirstAnswer: the reason that used up an id is the answer to everything sent later.
func TestRefuseKeepsFirstAnswer(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		for _, first := range []Reason{ReasonNoAccount, ReasonNoHold, ReasonCancelled} {
			// Use up a new id. Only Cancel may give the reason "cancelled".
			id := NewID()
			r, err := c.refuse(t.Context(), id, first)
			if first == ReasonCancelled {
				apiError(t, err, CodeUsage)
				r, err = c.Cancel(t.Context(), id)
			}
			require.NoError(t, err, "%s", first)
			require.Equal(t, first, r.Reason, "%s", first)

			// Every kind of request then reports that reason.
			within, _ := c.Transfer(t.Context(), Transfer{ID: id, From: 1, To: 2, Amount: Units(1)})
			across, _ := c.Transfer(t.Context(), Transfer{ID: id, From: 1, To: 12, Amount: Units(1)})
			resolved, _ := c.Resolve(t.Context(), id)
			cancelled, _ := c.Cancel(t.Context(), id)
			refused, _ := c.refuse(t.Context(), id, ReasonNoAccount)
			for i, r := range []Result{within, across, resolved, cancelled, refused} {
				require.Equal(t, Aborted, r.Outcome, "%s, answer %d", first, i)
				require.Equal(t, first, r.Reason, "%s, answer %d", first, i)
				require.NotContains(t, r.Why(), "account 0", "%s, answer %d", first, i)
			}
		}
	})
}

// Under a new id, a cancelled order would be paid after all.
func TestCancelledIDGetsNoAdviceToUseANewOne(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.bank.NowNs = booksStart.UnixNano() })
		raiseLevel(t, c)

		// Cancel an unsent payment and a half-prepared one, and then send both.
		unsent := Transfer{ID: NewID(), From: 1, To: 2, Amount: Units(1)}
		half := Transfer{ID: NewID(), From: 3, To: 13, Amount: Units(1)}
		n.prepare(1, half)
		ok[Result](t)(c.Cancel(t.Context(), unsent.ID))
		ok[Result](t)(c.Cancel(t.Context(), half.ID))
		for _, x := range []Transfer{unsent, half} {
			_, err := c.Transfer(t.Context(), x)
			require.ErrorIs(t, err, ErrCancelled, "%s -> %s", x.From, x.To)
			require.NotContains(t, err.Error(), "new id", "%s -> %s", x.From, x.To)
		}
	})

	// A conflict with a cancelled transfer gives no such advice either.
	cancelled := &idHolder{difference: "without overdraw", outcome: Aborted, reason: ReasonCancelled}
	r := Result{Reason: ReasonIDConflict, holder: cancelled}
	got, want := r.Why(), "this id belongs to a cancelled transfer with the same parts, but without overdraw"
	require.Equal(t, want, got)
}
