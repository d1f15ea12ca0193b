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
		return c.operator().RevokeToken(t.Context(), "0123456789abcdef", time.Unix(4e9, 0))
	},
	"by name": func(t *testing.T, c *Client) error {
		_, err := c.operator().RevokeTokensNamed(t.Context(), "emma", false)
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

func TestStatusReportsAMissingRevocation(t *testing.T) {
	for name, revoke := range revocations {
		t.Run(name, func(t *testing.T) {
			inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
				// healthAMinuteLater returns the bank's health once a revocation cannot be in progress.
				healthAMinuteLater := func() (problems []string, anyServerMayStop bool) {
					<-time.After(time.Minute)
					n.set(func() { n.bank.NowNs += int64(time.Minute) })
					status, err := c.inspector().Status(t.Context())
					require.NoError(t, err)
					return status.Health()
				}
				n.set(func() { n.bank.NowNs = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano() })
				n.set(func() { n.bank.RaiseTo(ledger.Level) })

				// C2 misses a revocation, and comes back.
				n.set(func() { outagesOfC2["killed"](n) })
				require.Error(t, revoke(t, c))
				restoreC2(n)

				// The status names the cluster, and does not hold up a rolling restart.
				problems, anyServerMayStop := healthAMinuteLater()
				require.Len(t, problems, 1)
				require.Contains(t, problems[0], "C2 lacks 1 of the other clusters' revocations (the latest from 2027-01-01T00:00:00Z)")
				require.True(t, anyServerMayStop)

				// Repeating the revocation solves the problem.
				require.NoError(t, revoke(t, c))
				problems, _ = healthAMinuteLater()
				require.Empty(t, problems)

				// A new cluster inherits its parent's revocations.
				n.set(func() { n.bank.Split(1) })
				problems, _ = healthAMinuteLater()
				require.Empty(t, problems)
			})
		})
	}
}
