//go:build clients

package clients

import (
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/clientserver"
	"raftbank/internal/opsclient"
)

// TestSDKLeavesAClientServerThatLacksACluster pays within C1 through a load balancer. The first
// connection leads to a client server that cannot reach C3, and so cannot check the id.
func TestSDKLeavesAClientServerThatLacksACluster(t *testing.T) {
	t.Parallel()
	b := startBank(t, builtProgram(t))
	cutOff := b.clientServerWithout(t, 3)
	drivers := map[string]*driver{"python": currentSDKs.pythonDriver(t, "async"), "typescript": currentSDKs.typescriptDriver(t)}
	for language, d := range drivers {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			balancer := startBalancer(t, cutOff, strings.TrimPrefix(b.url, "http://"))
			payment := transferCall{ID: "by-" + language, Fields: []byte(`{"parts":[{"from":"1","to":"2","amount":"1n"}]}`)}
			c := call{URL: balancer.url, Token: b.token, DeadlineMs: (bound / 5).Milliseconds()}

			reports := d.payTogether(t, c, []transferCall{payment})
			wantJSON(t, "the SDK", reports[0], `{"result":{"status":"committed"}}`)
			require.Greater(t, balancer.connections.Load(), int64(1))
		})
	}
}

// clientServerWithout starts a client server whose connections to one cluster are refused, and
// returns its address. It runs in this process, because a wrong address in its configuration would
// not do: it would learn the right one from the other clusters.
func (b bank) clientServerWithout(t *testing.T, cluster shard.ID) string {
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		if slices.ContainsFunc(b.Topology.Cluster(cluster).Servers, func(s shard.Server) bool { return s.Addr == addr }) {
			return nil, syscall.ECONNREFUSED
		}
		return new(net.Dialer).DialContext(ctx, "tcp", addr)
	}
	options := clientserver.Options{Topology: b.Topology, Token: b.token, Host: "127.0.0.1", Log: io.Discard}
	options.Connect = func(hook clienthook.Hook, o client.Options) (clientserver.Bank, error) {
		hook.Connect = dial
		return opsclient.Open(clienthook.With(context.Background(), hook), "", o)
	}
	listener, err := options.Listen()
	require.NoError(t, err)
	server, err := clientserver.Start(options, listener)
	require.NoError(t, err)
	t.Cleanup(server.Close)

	// It serves the other clusters.
	b.url = "http://" + listener.Addr().String()
	b.awaitText(t, "/v1/accounts/1", `"balance"`)
	return listener.Addr().String()
}

// A balancer gives TCP connections to some addresses in turn, and checks no readiness.
type balancer struct {
	url         string
	connections atomic.Int64
}

func startBalancer(t *testing.T, addrs ...string) *balancer {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	b := &balancer{url: "http://" + listener.Addr().String()}
	go func() {
		for {
			caller, err := listener.Accept()
			if err != nil {
				return
			}
			turn := int(b.connections.Add(1) - 1)
			go forwardConnection(caller, addrs[turn%len(addrs)])
		}
	}()
	return b
}

// forwardConnection copies bytes in both directions until one side closes its connection.
func forwardConnection(caller net.Conn, addr string) {
	defer caller.Close()
	server, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, caller)
	}()
	_, _ = io.Copy(caller, server)
}
