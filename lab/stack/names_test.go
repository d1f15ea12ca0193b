package stack

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/opsclient"
)

const (
	namedClientNode = operatorNode - 1
	// slowLookup is the time of a lookup if the first of two name servers is silent.
	slowLookup = 5 * time.Second
)

// openByName opens a client whose lookups take the given time. Names that begin with "dead" get no
// answer. Without a list of servers, its configuration has the hosts s1.example and so on.
func (b *bank) openByName(servers string, lookupTime time.Duration, o client.Options) (*client.Client, error) {
	hook := clienthook.Hook{Connect: b.network.Start(namedClientNode).Connect}
	hook.Lookup = func(ctx context.Context, name string) ([]net.IPAddr, error) {
		wait := lookupTime
		if strings.HasPrefix(name, "dead") {
			wait = time.Hour
		}
		select {
		case <-time.After(wait):
			return []net.IPAddr{{IP: net.IPv4(127, 0, 0, 1)}}, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if servers == "" {
		hook.Topology = shard.DefaultTopology()
		hook.Topology.Clusters = hook.Topology.Clusters[:1]
		for i := range hook.Topology.Clusters[0].Servers {
			s := &hook.Topology.Clusters[0].Servers[i]
			s.Addr = fmt.Sprintf("s%d.example:%d", s.ID, 9000+int(s.ID))
		}
	}
	o.Token = b.admin
	c, err := client.OpenWith(clienthook.With(b.t.Context(), hook), servers, o)
	if err == nil {
		b.t.Cleanup(func() { _ = c.Close() })
	}
	return c, err
}

func TestFirstCallSucceedsWithASlowNameServer(t *testing.T) {
	for _, servers := range []string{"", "s1.example:9001", "dead.example:9001,127.0.0.1:9002"} {
		t.Run("servers="+servers, func(t *testing.T) {
			withBank(t, 1, func(t *testing.T, b *bank) {
				began := time.Now()
				c, err := b.openByName(servers, slowLookup, client.Options{})
				require.NoError(t, err)
				_, err = c.Balance(t.Context(), 1)
				require.NoError(t, err)
				require.Less(t, time.Since(began), slowLookup+time.Second)
			})
		})
	}
}

func TestClientThatFailsFastJoinsASlowLookup(t *testing.T) {
	withBank(t, 1, func(t *testing.T, b *bank) {
		c, err := b.openByName("", slowLookup, client.Options{FailFast: true})
		require.NoError(t, err)
		_, err = c.Balance(t.Context(), 1)
		require.ErrorContains(t, err, "lookup s1.example: no answer from the name server")

		pass(slowLookup)
		_, err = c.Balance(t.Context(), 1)
		require.NoError(t, err)
	})
}

func TestErrorsNameTheLookup(t *testing.T) {
	const want = "lookup s1.example: no answer from the name server"
	withBank(t, 1, func(t *testing.T, b *bank) {
		_, err := b.openByName("s1.example:9001", time.Hour, client.Options{})
		require.ErrorContains(t, err, want)

		c, err := b.openByName("", time.Hour, client.Options{})
		require.NoError(t, err)
		_, err = c.Balance(t.Context(), 1)
		require.ErrorContains(t, err, want)
		status, err := opsclient.Wrap(c).Status(t.Context())
		require.NoError(t, err)
		require.ErrorContains(t, status.Error, want)
		unready, ok := c.Ready(t.Context()).(*client.Error)
		require.True(t, ok)
		require.Contains(t, unready.Detail, want)
	})
}
