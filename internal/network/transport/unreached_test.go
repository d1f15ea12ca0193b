package transport

import (
	"testing"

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
		if got := two.Unreached(); len(got) != 1 || got[0].Peer != 1 || got[0].Addr != addr || got[0].Cause != cause || got[0].Caller != "127.0.0.1" {
			t.Fatalf("got %+v, want server 1 at %s: %s", got, addr, cause)
		}
	}
	want("127.0.0.1:1", "connection refused")
	if got := one.Unreached(); got != nil {
		t.Errorf("the other direction works, but got %+v", got)
	}

	three := start(t, 3, func(o *Options) { o.Peers = []shard.Server{{ID: 2, Addr: "127.0.0.1:1"}} })
	two.SetAddresses(shard.Addresses{1: three.Addr()})
	two.log.await(t, "server 3 answers")
	want(three.Addr(), "server 3 answers at the address that the configuration gives to server 1")

	two.SetAddresses(shard.Addresses{1: one.Addr(), 9: three.Addr()})
	two.log.await(t, `msg="connected to peer" peer=1`)
	two.Send(toPeer(1, &wire.Probe{Shard: 1, Server: 2})...)
	if a, got := one.in.next(t), two.Addresses(); a.peer != 2 || two.Unreached() != nil || len(got) != 1 || got[1] != one.Addr() {
		t.Errorf("got a message of %s, unreached %+v, addresses %v", a.peer, two.Unreached(), got)
	}
}
