package client

import (
	"bufio"
	"net"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
)

// startOldServer returns the bank of one server whose protocol is too old.
func startOldServer(t *testing.T) *shard.Topology {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	bank := &shard.Topology{Clusters: []shard.Cluster{
		{Shard: 1, Range: shard.Range{First: 1, Last: 9}, Servers: []shard.Server{{ID: 1, Addr: l.Addr().String()}}},
	}}
	reply := wire.Append(nil, &wire.HelloReply{Protocol: wire.MinProtocol - 1, Server: 1, Shard: 1, Placement: shard.FirstVersion, Topology: *bank})
	var wg sync.WaitGroup
	wg.Go(func() {
		for nc, err := l.Accept(); err == nil; nc, err = l.Accept() {
			if _, err := wire.ReadFrame(bufio.NewReader(nc)); err == nil {
				_, _ = nc.Write(reply) // the client reports a failure
			}
			_ = nc.Close()
		}
	})
	t.Cleanup(wg.Wait)
	t.Cleanup(func() { _ = l.Close() })
	return bank
}

func requireOldServer(t *testing.T, err error) {
	t.Helper()
	var e *Error
	require.ErrorAs(t, err, &e)
	require.Equal(t, CauseOldServer, e.Cause)
	require.False(t, e.Retryable)
	require.Contains(t, e.Hint, "upgrade all its servers")
}

func TestOldServerIsNotReportedAsDown(t *testing.T) {
	c, err := Open(clienthook.Topology(startOldServer(t)), "")
	require.NoError(t, err)
	defer func() { _ = c.Close() }()
	_, err = c.inspector().Datastore(t.Context(), 1, opsapi.DatastoreQuery{})
	requireOldServer(t, err)
}

func TestOpenReportsAnOldServer(t *testing.T) {
	_, err := Open(t.Context(), startOldServer(t).Servers()[0].Addr)
	requireOldServer(t, err)
}
