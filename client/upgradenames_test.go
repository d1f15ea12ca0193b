package client

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
)

// TestUpgradeBeginsWithTheFirstCluster: until C1 has confirmed the level, and with it this client's
// names, no other cluster may record them.
func TestUpgradeBeginsWithTheFirstCluster(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		confirms := false
		n.set(func() {
			n.editReply = func(to shard.ServerID, r *wire.Reply) error {
				r.Body = bytes.Replace(r.Body, []byte(`"up":true`), []byte(`"up":true,"max_level":3`), 1)
				if to == n.bank.Leaders[1] && len(r.Results) > 0 && !confirms {
					r.Status, r.Results = wire.StatusLost, nil
				}
				return nil
			}
		})

		// C1 does not confirm, so C2 stays at its level.
		u, err := c.operator().FinishUpgrade(t.Context(), opsapi.UpgradeOptions{})
		n.set(func() {
			level := n.bank.State(2).Marks().Level
			assert.Error(t, err)
			assert.Nil(t, u.BankAccounts)
			assert.Less(t, level, ledger.LevelNames)
			confirms = true
		})

		// Once C1 confirms, C2 follows.
		u, err = c.operator().FinishUpgrade(t.Context(), opsapi.UpgradeOptions{})
		n.set(func() {
			level := n.bank.State(2).Marks().Level
			assert.NoError(t, err)
			assert.Equal(t, []string{"@world", "@fees", "@fx"}, u.BankAccounts)
			assert.Equal(t, ledger.LevelNames, level)
		})
	})
}
