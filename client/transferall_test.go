package client

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

func raiseLevel(t *testing.T, c *Client) {
	t.Helper()
	for _, cluster := range c.topology.Clusters {
		_, err := c.view.Ask(t.Context(), session.Call{Shard: cluster.Shard, Build: func(h wire.Header) wire.Message {
			return &wire.ChangeRequest{Header: h, Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)}}
		}}, "raise")
		require.NoError(t, err)
	}
}

// The payer's cluster fixes the amount, but its vote alone does not commit the transfer.
func TestTransferAllAcrossClusters(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()
		payee := Account(c.topology.Clusters[1].Range.First)
		request := Transfer{ID: NewID(), From: 1, To: payee, All: true}
		raiseLevel(t, c)

		// The transfer moves the opening balance. Its retry reports the same, despite a deposit.
		for range 2 {
			r, err := c.Transfer(ctx, request)
			require.NoError(t, err)
			require.Equal(t, Cross, r.Kind)
			require.Equal(t, Units(c.topology.OpeningBalance), r.Transfer.Amount)
			_, err = c.Transfer(ctx, Transfer{From: World, To: 1, Amount: Units(3)})
			wantError(t, "deposit", err, nil)
		}

		// If the payee refuses, the result has no amount.
		wantError(t, "freeze", c.ChangeAccount(ctx, payee, Settings{State: AccountFrozen}), nil)
		request.ID = NewID()
		r, _ := c.Transfer(ctx, request)
		require.Equal(t, ReasonNoCredits, r.Reason)
		require.True(t, r.Transfer.Amount.IsZero())
	})
}

// Recovery leaves the payee's cluster a tombstone with the digest of the fixed form.
func TestLookUpOfAnAbandonedTransferAll(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		request := Transfer{ID: NewID(), From: 1, To: Account(c.topology.Clusters[1].Range.First), All: true}
		own, err := c.operation(t.Context(), nil, &request, ledger.KindTransfer)
		wantError(t, "request", err, nil)
		fixed := own.WithAmount(ledger.Units(10))
		answers := make([][]wire.Result, len(c.topology.Clusters))
		for i := range answers {
			answers[i] = make([]wire.Result, 1)
		}
		answers[0][0] = wire.Result{State: ledger.Prepared, Content: &wire.Content{Records: fixed}}
		answers[1][0] = wire.Result{State: ledger.Aborted, Reason: ledger.ReasonTimedOut, Content: &wire.Content{Digest: fixed.Digest()}}

		// The lookup recognizes the abort as the request's own.
		known := c.interpretStates(own, answers, 0)
		require.Nil(t, known.Other)
		require.Equal(t, ReasonTimedOut, known.Result.Reason)
		require.True(t, known.Result.Transfer.Amount.IsZero())
	})
}

// A payment has payers on two clusters. Before the upgrade, the client itself refuses it. After the
// upgrade it reaches the bank, so a refusal must not be reported as local.
func TestRefusalWithPayersApart(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		other := Account(c.topology.Clusters[1].Range.First)
		order := Transfer{ID: NewID(), From: 1, To: 2, Amount: Units(1), And: []Part{{From: other, To: 2, Amount: Units(c.topology.OpeningBalance + 1)}}}
		r, _ := c.Transfer(t.Context(), order)
		require.Equal(t, ReasonPayersApart, r.Reason)
		require.True(t, r.RefusedLocally())
		raiseLevel(t, c)
		order.ID = NewID()
		r, _ = c.Transfer(t.Context(), order)
		require.Equal(t, ReasonInsufficientFunds, r.Reason)
		require.Equal(t, Cross, r.Kind)
		require.False(t, r.RefusedLocally())
	})
}
