package client

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// thirdCluster splits C2 of the small bank. Its servers are not in the order of their numbers.
func thirdCluster() Split {
	return Split{Parent: 2, Child: 3, Servers: []SplitServer{{Server: 9, Addr: "127.0.0.1:9009"}, {Server: 7, Addr: "127.0.0.1:9007"}, {Server: 8, Addr: "127.0.0.1:9008"}}}
}

func TestGrow(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(n.bank.RaiseLevel)

		// A check changes nothing.
		g, err := c.CheckGrow(t.Context(), thirdCluster())
		require.NoError(t, err)
		require.Equal(t, api.GrowNotStarted, g.Stage)
		_, open := n.bank.State(1).OpenPlan()
		require.False(t, open, "the check has opened a plan")

		// The split reports each stage in order.
		var stages []api.GrowStage
		g, err = c.Grow(t.Context(), thirdCluster(), func(g Growth) { stages = append(stages, g.Stage) })
		require.NoError(t, err)
		require.Equal(t, 2, g.Placement)
		require.False(t, g.AlreadyDone)
		want := []api.GrowStage{api.GrowPlanned, api.GrowCopying, api.GrowHandover, api.GrowAnnouncing, api.GrowDone}
		require.Equal(t, want, slices.Compact(stages))

		// The new cluster serves its accounts.
		b, err := c.Balance(t.Context(), 20)
		require.NoError(t, err)
		require.Equal(t, 7, b.Server)

		// Checking or growing again finds the split done.
		checked, checking := c.CheckGrow(t.Context(), thirdCluster())
		again, err := c.Grow(t.Context(), thirdCluster(), nil)
		for _, g := range []Growth{checked, again} {
			require.Equal(t, api.GrowDone, g.Stage, "%+v", g)
			require.True(t, g.AlreadyDone, "%+v", g)
			require.NoError(t, errors.Join(checking, err), "%+v", g)
			require.Equal(t, shard.Version(2), n.bank.Topology.Version(), "%+v", g)
		}
	})
}

func TestGrowWaitsAndIsCancelled(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.bank.RaiseLevel(); n.bank.LearnersDown = true })
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()

		// The new servers never start, and C2 briefly loses its leader. Grow reports each wait.
		var waits []string
		g, err := c.Grow(ctx, thirdCluster(), func(g Growth) {
			if waits = slices.Compact(append(waits, g.Waiting)); len(waits) == 2 {
				n.set(func() { n.bank.Leaders[2] = 0 })
			} else {
				n.set(func() { n.bank.Leaders[2] = 4 })
			}
		})
		const start = "servers 7, 8, 9 to start"
		require.Equal(t, []string{"", start, "a cluster: C2 has no leader (3 of 3 servers answer)", start}, waits)

		// After the timeout, the split is still open.
		require.True(t, apiError(t, err, CodeUnavailable).Retryable)
		require.Equal(t, api.GrowCopying, g.Stage)
		v, err := c.inspector().Capacity(t.Context())
		require.NoError(t, err)
		require.NotNil(t, v.Growth)
		require.Equal(t, 3, v.Growth.Child)
		require.Len(t, v.Growth.Servers, 3)
		require.Equal(t, start, v.Growth.Waiting)

		// It blocks any other split.
		other := Split{Parent: 1, Child: 3, Servers: []SplitServer{{Server: 7, Addr: "h:1"}}}
		_, err = c.CheckGrow(t.Context(), other)
		require.ErrorIs(t, err, ErrRefused)
		require.ErrorContains(t, err, "C3 from C2")

		// It can be cancelled, and a second cancellation finds nothing.
		for _, want := range []api.GrowStage{api.GrowCancelled, api.GrowNotStarted} {
			g, err := c.operator().CancelGrow(t.Context())
			require.NoError(t, err)
			require.Equal(t, want, g.Stage)
		}
	})
}

// TestGrowRefusals: no plan is opened for a split that cannot happen.
func TestGrowRefusals(t *testing.T) {
	for _, x := range []struct {
		code, text string
		change     func(*network, *Split)
	}{
		{CodeUsage, "must be from 1", func(_ *network, s *Split) { s.Parent = -1 }},
		{CodeUsage, "no such cluster", func(_ *network, s *Split) { s.Parent = 9 }},
		{CodeUsage, "a different cluster C2", func(_ *network, s *Split) { s.Child = 2 }},
		{CodeUsage, "2 servers", func(_ *network, s *Split) { s.Servers = s.Servers[:2] }},
		{CodeUsage, "0 servers", func(_ *network, s *Split) { s.Servers = nil }},
		{CodeUsage, "server 1", func(_ *network, s *Split) { s.Servers[0].Server = 1 }},
		{CodeUsage, "127.0.0.1:9001", func(_ *network, s *Split) { s.Servers[0].Addr = "127.0.0.1:9001" }},
		{CodeUnavailable, "C2 has no leader", func(n *network, s *Split) { s.Parent, n.bank.Leaders[2] = 1, 0 }},
		{CodeRefused, "C2 is at format level", func(n *network, s *Split) {
			s.Parent, n.editReply = 1, func(to shard.ServerID, r *wire.Reply) error {
				if to == 4 && len(r.Results) == 1 {
					r.Level = ledger.LevelFirst
				}
				return nil
			}
		}},
	} {
		inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
			s := thirdCluster()
			n.set(func() { n.bank.RaiseLevel(); x.change(n, &s) })
			_, err := c.Grow(t.Context(), s, nil)
			_, open := n.bank.State(1).OpenPlan()
			require.Contains(t, apiError(t, err, x.code).Message, x.text)
			require.False(t, open, x.text)
		})
	}
}
