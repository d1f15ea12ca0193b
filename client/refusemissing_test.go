package client

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRefuseMissing(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		ctx, p := t.Context(), private{c}

		// Without a refusal, the id stays unused.
		x := Transfer{ID: NewID(), From: 1, To: 2, Amount: Units(1)}
		require.NoError(t, p.RefuseMissing(ctx, x.ID, nil))
		require.ErrorIs(t, p.RefuseMissing(ctx, x.ID, ErrUnavailable), ErrUnavailable)
		must(c.Transfer(ctx, x))

		// An id that has paid gives a conflict instead of the refusal.
		require.ErrorIs(t, p.RefuseMissing(ctx, x.ID, ErrNoHold), ErrIDConflict)

		// An unused id is used up with the refusal's reason.
		x.ID = NewID()
		require.ErrorIs(t, p.RefuseMissing(ctx, x.ID, ErrNoAccount), ErrNoAccount)
		_, err := c.Transfer(ctx, x)
		require.ErrorIs(t, err, ErrNoAccount)

		// The refusal is not final until every cluster has confirmed it.
		n.set(func() { n.bank.Leaders[2] = 0 })
		require.ErrorIs(t, p.RefuseMissing(ctx, NewID(), ErrNoAccount), ErrUnknownOutcome)
	})
}
