package client

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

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
		if g, err := c.CheckGrow(t.Context(), thirdCluster()); err != nil || g.Stage != GrowNotStarted {
			t.Fatalf("check: %+v, %v; want GrowNotStarted", g, err)
		}
		if _, open := n.bank.State(1).OpenPlan(); open {
			t.Error("the check has opened a plan")
		}
		var stages []GrowStage
		g, err := c.Grow(t.Context(), thirdCluster(), func(g Growth) { stages = append(stages, g.Stage) })
		if err != nil || g.Placement != 2 || g.AlreadyDone {
			t.Fatalf("got %+v, %v; want a new split to placement 2", g, err)
		}
		if want := []GrowStage{GrowPlanned, GrowCopying, GrowHandover, GrowAnnouncing, GrowDone}; !slices.Equal(slices.Compact(stages), want) {
			t.Errorf("stages %v, want %v", stages, want)
		}
		if b, err := c.Balance(t.Context(), 20); err != nil || b.Server != 7 {
			t.Errorf("server %d has account 20, %v; want server 7", b.Server, err)
		}
		checked, checking := c.CheckGrow(t.Context(), thirdCluster())
		again, err := c.Grow(t.Context(), thirdCluster(), nil)
		for _, g := range []Growth{checked, again} {
			if g.Stage != GrowDone || !g.AlreadyDone || errors.Join(checking, err) != nil || n.bank.Topology.Version() != 2 {
				t.Errorf("again: %+v, %v, %v", g, checking, err)
			}
		}
	})
}

func TestGrowWaitsAndIsCancelled(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.bank.RaiseLevel(); n.bank.LearnersDown = true })
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		var waits []string
		g, err := c.Grow(ctx, thirdCluster(), func(g Growth) {
			if waits = slices.Compact(append(waits, g.Waiting)); len(waits) == 2 {
				n.set(func() { n.bank.Leaders[2] = 0 })
			} else {
				n.set(func() { n.bank.Leaders[2] = 4 })
			}
		})
		const start = "servers 7, 8, 9 to start"
		if want := []string{"", start, "a cluster: C2 has no leader (3 of 3 servers answer)", start}; !slices.Equal(waits, want) {
			t.Errorf("waited for %q, want %q", waits, want)
		}
		if e := apiError(t, err, CodeUnavailable); !e.Retryable || g.Stage != GrowCopying {
			t.Errorf("interrupted: %+v, %+v; want a retryable error at the stage GrowCopying", g, e)
		}
		if v, err := c.Capacity(t.Context()); err != nil || v.Growth == nil || v.Growth.Child != 3 || len(v.Growth.Servers) != 3 || v.Growth.Waiting != start {
			t.Errorf("capacity: %+v, %v", v.Growth, err)
		}
		other := Split{Parent: 1, Child: 3, Servers: []SplitServer{{Server: 7, Addr: "h:1"}}}
		if _, err := c.CheckGrow(t.Context(), other); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "C3 from C2") {
			t.Errorf("another split: %v", err)
		}
		for _, want := range []GrowStage{GrowCancelled, GrowNotStarted} {
			if g, err := c.CancelGrow(t.Context()); err != nil || g.Stage != want {
				t.Errorf("cancel: %+v, %v; want %s", g, err, want)
			}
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
					r.SetLevel(ledger.LevelFirst)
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
			if e := apiError(t, err, x.code); !strings.Contains(e.Message, x.text) || open {
				t.Errorf("got %q, a plan is open: %t; want %q", e.Message, open, x.text)
			}
		})
	}
}
