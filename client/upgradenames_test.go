package client

import (
	"bytes"
	"slices"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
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
		u, err := c.FinishUpgrade(t.Context())
		n.set(func() {
			if level := n.bank.State(2).Marks().Level; err == nil || u.BankAccounts != nil || level >= ledger.LevelNames {
				t.Errorf("without an answer from C1: C2 has level %d, the names are %q, %v", level, u.BankAccounts, err)
			}
			confirms = true
		})
		u, err = c.FinishUpgrade(t.Context())
		n.set(func() {
			if level := n.bank.State(2).Marks().Level; err != nil || !slices.Equal(u.BankAccounts, []string{"@world", "@fees", "@fx"}) || level != ledger.LevelNames {
				t.Errorf("with an answer: C2 has level %d, the names are %q, %v", level, u.BankAccounts, err)
			}
		})
	})
}
