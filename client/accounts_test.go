package client

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestChangeAccountKeepsACreditLineThatItLeavesOut(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()
		a := must(c.OpenAccount(ctx, Opening{Name: "ana:eur", Currency: "EUR", CreditLine: Units(500)}))

		// A freeze keeps the credit line, and so does its retry.
		for range 2 {
			require.NoError(t, c.ChangeAccount(ctx, a, Settings{State: AccountFrozen}))
			now := must(c.Balance(ctx, a))
			require.Equal(t, AccountFrozen, now.State)
			require.Equal(t, Units(500), now.CreditLine)
		}

		// Zero removes it.
		require.NoError(t, c.ChangeAccount(ctx, a, Settings{Version: 1, State: AccountOpen, CreditLine: new(Units(0))}))
		require.Zero(t, must(c.Balance(ctx, a)).CreditLine)
	})
}

// The account could reach the version, with another credit line, after the client has read it.
func TestChangeOfAFutureVersionIsNotSentWithTodaysCreditLine(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() {
			n.lose = func(m wire.Message) bool {
				_, isChange := m.(*wire.ChangeRequest)
				return isChange
			}
		})
		err := c.ChangeAccount(t.Context(), 1, Settings{Version: 1, State: AccountFrozen})
		require.ErrorIs(t, err, ErrOtherSettings)
	})
}

func TestNameOfReportsAFailedLookup(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx := t.Context()
		customer := must(c.OpenAccount(ctx, Opening{Name: "ana:eur", Currency: "EUR"}))
		company := must(c.Books().OpenAccount(ctx, "@tips", Revenue)).Account
		for _, missing := range []Account{customer + 1000, company + 1000, 21} {
			require.ErrorIs(t, second(c.NameOf(ctx, missing)), ErrNoAccount, "%s", missing)
		}

		// Another client has not cached the names.
		other := n.open(t, Options{})
		defer other.Close()
		n.set(func() {
			for s := range shard.ServerID(6) {
				n.mute[1+s] = true
			}
		})
		require.ErrorIs(t, second(other.NameOf(ctx, customer)), ErrUnavailable)
		require.ErrorIs(t, second(other.NameOf(ctx, company)), ErrUnavailable)

		// These need no lookup.
		require.Equal(t, "ana:eur", must(c.NameOf(ctx, customer)))
		require.Equal(t, "@fees", must(other.NameOf(ctx, Fees)))
		require.Equal(t, "7", must(other.NameOf(ctx, 7)))
	})
}
