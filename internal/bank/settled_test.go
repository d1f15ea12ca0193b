package bank

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/opsclient"
	"raftbank/lab/fixtures/clienttest"
)

// holdFor sets 40.00 of the local customer's money aside for the remote one.
func holdFor(t *testing.T, m *clienttest.Market) client.ID {
	hold := client.Hold{ID: client.ID{1}, From: m.Local.Account, To: m.Remote.Account, Amount: client.Units(4000), End: time.Now().Add(time.Hour)}
	_, err := m.Client.PlaceHold(t.Context(), hold)
	require.NoError(t, err)
	return hold.ID
}

func TestBalanceWithACaptureInDoubtIsMarked(t *testing.T) {
	m := clienttest.NewMarket(t)
	hold := holdFor(t, m)

	// The payer's cluster prepares a capture, and cannot learn its outcome.
	m.Isolate(2)
	_, err := m.Client.CaptureHold(t.Context(), client.Capture{ID: client.ID{2}, Hold: hold, From: m.Local.Account, Amount: client.Units(2500)})
	require.ErrorIs(t, err, client.ErrUnknownOutcome)

	// The capture reserves held money, so no pending amount shows it. The balance is still marked.
	payer, err := New(m.Client, nil).Accounts(operator).GetOrSettled(t.Context(), m.Local.Account)
	require.NoError(t, err)
	require.Equal(t, "10000", payer.Balance)
	require.Zero(t, payer.PendingOut)
	require.Equal(t, "C2", payer.WaitsFor)
}

func TestHoldAloneLeavesTheBalanceExact(t *testing.T) {
	m := clienttest.NewMarket(t)
	holdFor(t, m)
	m.Isolate(2)

	payer, err := New(m.Client, nil).Accounts(operator).GetOrSettled(t.Context(), m.Local.Account)
	require.NoError(t, err)
	require.Equal(t, client.Units(4000), payer.Held)
	require.Empty(t, payer.WaitsFor)
}

// briefOutage is a client whose first strong read fails, as if a cluster had just been unavailable.
type briefOutage struct {
	*opsclient.Client
	cluster int
	over    bool
}

func (c *briefOutage) BalanceWithMetadata(ctx context.Context, a client.Account) (client.AccountBalance, *client.Metadata, error) {
	if c.over {
		return c.Client.BalanceWithMetadata(ctx, a)
	}
	c.over = true
	return client.AccountBalance{}, nil, &client.Error{Code: client.CodeUnavailable, Shard: c.cluster}
}

func TestBalanceAfterAnOutageComesFromAStrongRead(t *testing.T) {
	t.Run("the account's own cluster was down", func(t *testing.T) {
		m := clienttest.NewMarket(t)
		hold := holdFor(t, m)
		m.Isolate(2)
		_, err := m.Client.CaptureHold(t.Context(), client.Capture{ID: client.ID{2}, Hold: hold, From: m.Local.Account, Amount: client.Units(2500)})
		require.ErrorIs(t, err, client.ErrUnknownOutcome)

		// The mark names the cluster that is still down, and not the one that has recovered.
		accounts := New(&briefOutage{Client: m.Client, cluster: 1}, nil).Accounts(operator)
		payer, err := accounts.GetOrSettled(t.Context(), m.Local.Account)
		require.NoError(t, err)
		require.Equal(t, "C2", payer.WaitsFor)
	})
	t.Run("another cluster has come back", func(t *testing.T) {
		m := clienttest.NewMarket(t)

		accounts := New(&briefOutage{Client: m.Client, cluster: 2}, nil).Accounts(operator)
		payer, err := accounts.GetOrSettled(t.Context(), m.Local.Account)
		require.NoError(t, err)
		require.Equal(t, "10000", payer.Balance)
		require.Empty(t, payer.WaitsFor)
	})
}
