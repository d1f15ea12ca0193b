package client

import (
	"testing"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// The payer's cluster fixes the amount, and its vote alone is no success.
func TestTransferAllAcrossClusters(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()
		payee := Account(c.topology.Clusters[1].Range.First)
		request := Transfer{ID: NewID(), From: 1, To: payee, All: true}
		for _, cluster := range c.topology.Clusters {
			if _, err := c.ask(ctx, session.Call{Shard: cluster.Shard, Build: func(h wire.Header) wire.Message {
				return &wire.ChangeRequest{Header: h, Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)}}
			}}, "raise"); err != nil {
				t.Fatal(err)
			}
		}
		for range 2 {
			r, err := c.Transfer(ctx, request)
			if err != nil || r.Kind != Cross || r.Transfer.Amount != Units(c.topology.OpeningBalance) {
				t.Fatalf("got %+v, %v; want the opening balance across clusters", r, err)
			}
			_, err = c.Transfer(ctx, Transfer{From: World, To: 1, Amount: Units(3)})
			wantError(t, "deposit", err, nil)
		}
		wantError(t, "freeze", c.ChangeAccount(ctx, payee, Settings{State: AccountFrozen}), nil)
		request.ID = NewID()
		if r, _ := c.Transfer(ctx, request); r.Reason != ReasonNoCredits || !r.Transfer.Amount.IsZero() {
			t.Errorf("to a frozen account: %+v", r)
		}
	})
}
