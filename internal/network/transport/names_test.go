package transport

import (
	"context"
	"net"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func TestLinkReconnectsWhileTheNameServerIsSilent(t *testing.T) {
	// The name server answers only once.
	var answered atomic.Bool
	lookup := func(ctx context.Context, _ string) ([]net.IPAddr, error) {
		if answered.Swap(true) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return []net.IPAddr{{IP: net.IPv4(127, 0, 0, 1)}}, nil
	}
	named := func(id shard.ServerID, s *testServer) shard.Server {
		_, port, err := net.SplitHostPort(s.Addr())
		require.NoError(t, err)
		return shard.Server{ID: id, Addr: "bank.invalid:" + port}
	}
	knowsOne := func(o *Options) { o.Peers = []shard.Server{{ID: 1, Addr: "127.0.0.1:1"}} }
	two := start(t, 2, knowsOne)
	one := start(t, 1, func(o *Options) {
		o.Lookup = lookup
		o.Peers = []shard.Server{named(2, two)}
	})
	one.log.await(t, `msg="connected to peer"`)

	// Server 2 restarts on another port of its host.
	restarted := start(t, 2, knowsOne)
	two.Close()
	moved := named(2, restarted).Addr
	one.SetAddresses(shard.Addresses{2: moved})
	one.log.await(t, `msg="connected to peer" peer=2 addr=`+moved)
}
