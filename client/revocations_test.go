package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// revocations are the two ways to revoke a token.
var revocations = map[string]func(*testing.T, *Client) error{
	"by id": func(t *testing.T, c *Client) error {
		return c.RevokeToken(t.Context(), "0123456789abcdef", time.Unix(4e9, 0))
	},
	"by name": func(t *testing.T, c *Client) error {
		_, err := c.RevokeTokensNamed(t.Context(), "emma")
		return err
	},
}

func TestPartialRevocationSaysToRepeatIt(t *testing.T) {
	for name, revoke := range revocations {
		t.Run(name, func(t *testing.T) {
			inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
				n.set(func() { n.bank.RaiseTo(ledger.Level) })
				n.set(func() { outagesOfC2["killed"](n) })

				err := revoke(t, c)
				require.ErrorContains(t, err, "has not reached C2 and must be repeated")
				require.ErrorContains(t, err, "the token may still be accepted")
			})
		})
	}
}
