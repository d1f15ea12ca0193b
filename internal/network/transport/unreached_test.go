package transport

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestUnreachedPeerIsReportedUntilItsAddressIsCorrected(t *testing.T) {
	one, two := pair(t, nil) // 2 has a wrong address for 1, and 1 reaches 2
	one.Send(toPeer(2, probe(1))...)
	two.in.next(t)
	two.log.await(t, "no connection to peer")
	want := func(addr, cause string) {
		t.Helper()
		got := two.Unreached()
		require.Len(t, got, 1)
		require.Equal(t, shard.ServerID(1), got[0].Peer)
		require.Equal(t, addr, got[0].Addr)
		require.Equal(t, cause, got[0].Cause)
		require.Equal(t, "127.0.0.1", got[0].Caller)
	}

	// Only server 2 reports a problem.
	want("127.0.0.1:1", "connection refused")
	require.Nil(t, one.Unreached())

	// An address at which another server answers is reported too.
	three := start(t, 3, func(o *Options) { o.Peers = []shard.Server{{ID: 2, Addr: "127.0.0.1:1"}} })
	two.SetAddresses(shard.Addresses{1: three.Addr()})
	two.log.await(t, "server 3 answers")
	want(three.Addr(), "server 3 answers at the address that the configuration gives to server 1")

	// The right address ends the report. The address of an unknown server is ignored.
	two.SetAddresses(shard.Addresses{1: one.Addr(), 9: three.Addr()})
	two.log.await(t, `msg="connected to peer" peer=1`)
	two.Send(toPeer(1, &wire.Probe{Shard: 1, Server: 2})...)
	a, got := one.in.next(t), two.Addresses()
	require.Equal(t, shard.ServerID(2), a.peer)
	require.Nil(t, two.Unreached())
	require.Len(t, got, 1)
	require.Equal(t, one.Addr(), got[1])
}
