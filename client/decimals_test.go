package client

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// confirmDecimals gives both clusters an empty table of decimal places.
func (n *network) confirmDecimals() {
	n.set(func() {
		for _, leader := range n.bank.Leaders {
			n.bank.Handle(leader, &wire.ChangeRequest{Changes: append([]ledger.Change{ledger.RaiseLevel(ledger.Level)}, ledger.ConfirmDecimals(nil)...)})
		}
	})
}

// TestDecimalsPrecedeAccounts checks after every request that C2 has a currency's entry only if C1
// has it, and an account in that currency only if it has the entry.
func TestDecimalsPrecedeAccounts(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.confirmDecimals()

		// Find a name that belongs on C2.
		name := "a:eur"
		for i := 0; c.homeOf(name) != 2; i++ {
			name = fmt.Sprintf("a%d:eur", i)
		}
		founding, opened := n.bank.State(2).Customers(), false
		n.set(func() {
			n.editReply = func(shard.ServerID, *wire.Reply) error {
				first, _ := n.bank.State(1).Decimals()
				home, _ := n.bank.State(2).Decimals()
				opened = n.bank.State(2).Customers() > founding
				assert.LessOrEqual(t, len(home), len(first))
				if opened {
					assert.NotEmpty(t, home)
				}
				return nil
			}
		})

		// Opening the first account in EUR records the currency.
		_, err := c.OpenAccount(t.Context(), Opening{Name: name, Currency: "EUR"})
		n.set(func() {
			assert.NoError(t, err)
			assert.True(t, opened)
		})
	})
}

// Only C1's leader can confirm that a currency has no entry, because another replica may be behind.
func TestMissingDecimalsNeedTheFirstLeader(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.confirmDecimals()
		n.set(func() {
			n.bank.Handle(n.bank.Leaders[1], &wire.ChangeRequest{Changes: []ledger.Change{ledger.AddDecimals(shard.Decimals{Currency: shard.CurrencyOf(Currency("COP"))})}})
			n.mute[1], n.mute[2], n.mute[3] = true, true, true
		})
		_, err := c.DecimalPlaces(t.Context(), "COP")
		require.ErrorIs(t, err, ErrUnavailable, "with only C2")
		n.set(func() { clear(n.mute) })
		digits, err := c.DecimalPlaces(t.Context(), "COP")
		require.NoError(t, err)
		require.Zero(t, digits)
	})
}
