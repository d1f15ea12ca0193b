package client

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func TestNamedEventsWaitForASilentCluster(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		// Account 1 pays an account on its own cluster, and then a named account on C2.
		var payee Account
		for i, home := 0, shard.ID(0); home != 2; i++ {
			var err error
			payee, err = c.OpenAccount(t.Context(), Opening{Name: fmt.Sprint("shop-", i)})
			require.NoError(t, err)
			home, _ = c.routes.Shard(shard.Account(payee))
		}
		mustTransfer(t, c, 1, 2, 1)
		mustTransfer(t, c, 1, uint64(payee), 1)
		n.set(n.bank.Recover)

		// A new reader gets only the first payment while C2 is silent, and the second afterwards.
		reader := n.open(t, Options{})
		defer reader.Close()
		q := EventQuery{Named: true}
		for _, want := range []Account{2, payee} {
			n.set(func() {
				for server := shard.ServerID(4); server <= 6; server++ {
					n.mute[server] = want != payee
				}
			})
			page, err := reader.EventsOf(t.Context(), q)
			// Only every 16th read waits a whole deadline for a cluster that was silent.
			for reads := 1; reads < 16 && err == nil && len(page.Events) == 0; reads++ {
				q.After = page.Next
				page, err = reader.EventsOf(t.Context(), q)
			}
			require.NoError(t, err)
			require.Len(t, page.Events, 1)
			require.Equal(t, want, page.Events[0].To)
			q.After = page.Next
		}
	})
}
