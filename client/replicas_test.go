package client_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/opsclient"
	"raftbank/lab/fixtures/sessiontest"
)

// These tests of package opsclient are here because they inject faults with this package's network.

func TestReplicas(t *testing.T) {
	client.InBubble(t, client.Options{}, func(t *testing.T, n *client.Network, public *client.Client) {
		c := opsclient.Wrap(public)

		// With one follower down, the balance is still read from the leader.
		n.Stop(2)
		b, err := c.Replicas(t.Context(), 1)
		require.NoError(t, err)
		require.True(t, b.Strong)
		require.Equal(t, "10", b.Balance)
		require.Equal(t, "10", b.Available)
		require.Len(t, b.Replicas, 3)

		// Each server is listed with its state.
		require.True(t, b.Replicas[0].Up)
		require.Equal(t, "leader", b.Replicas[0].Role)
		require.False(t, b.Replicas[1].Up)
		require.Equal(t, "follower", b.Replicas[2].Role)

		// Without a leader, the balance may be stale, and comes with an error.
		n.Change(func(b *sessiontest.Bank) { b.Leaders[1] = 0 })
		b, err = c.Replicas(t.Context(), 1)
		require.NoError(t, err)
		require.False(t, b.Strong)
		require.NotNil(t, b.Error)
		require.Equal(t, "10", b.Balance)
		require.Equal(t, "C1 has no leader (2 of 3 servers answer)", b.Error.Message)

		// The error for an unknown account names the bank's range.
		_, err = c.Replicas(t.Context(), 21)
		require.ErrorIs(t, err, client.ErrNoAccount)
		require.EqualError(t, err, "account 21 does not exist: this bank holds 1-20")
	})
}

func TestReplicasFollowsASplit(t *testing.T) {
	client.InBubble(t, client.Options{}, func(t *testing.T, n *client.Network, public *client.Client) {
		// The split moves account 7 to C3.
		n.Change((*sessiontest.Bank).RaiseLevel)
		n.Change(func(b *sessiontest.Bank) { b.Split(1) })

		b, err := opsclient.Wrap(public).Replicas(t.Context(), 7)
		require.NoError(t, err)
		require.Equal(t, "C3", b.Cluster)
		require.True(t, b.Strong)
		require.True(t, b.Replicas[2].Up)
	})
}
