package transport

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/freeport"
)

// nowhere is an address on which nothing listens.
const nowhere = "127.0.0.1:1"

func oneCluster(addr string) shard.Topology {
	return shard.Topology{OpeningBalance: 10, Clusters: []shard.Cluster{
		{Shard: 1, Range: shard.Range{First: 1, Last: 10}, Servers: []shard.Server{{ID: 1, Addr: addr}}},
	}}
}

func splitAt(addr string) shard.Split {
	return shard.Split{Parent: 1, Child: 2, Servers: []shard.Server{{ID: 2, Addr: addr}}}
}

func tableWith(s shard.Split) txn.Table { return testKeys.SignTable([]shard.Split{s}) }

// startChild runs server 2, whose configuration splits it off the cluster of parent.
func startChild(t *testing.T, parent *testServer) *testServer {
	t.Helper()
	ports, err := freeport.Take(1)
	require.NoError(t, err)
	addr := fmt.Sprintf("127.0.0.1:%d", ports[0])
	founding := oneCluster(parent.Addr())
	grown, err := founding.Grow(splitAt(addr))
	require.NoError(t, err)
	return start(t, 2, func(o *Options) { o.Shard, o.Topology, o.Peers, o.Listen = 2, *grown, grown.Servers(), addr })
}

func wantDelivery(t *testing.T, from, to *testServer) {
	t.Helper()
	from.log.await(t, `msg="connected to peer" peer=`+to.o.Server.String())
	m := &wire.TableRequest{Table: tableWith(splitAt(nowhere))}
	from.Send(toPeer(to.o.Server, m)...)
	a := to.in.next(t)
	require.Equal(t, from.o.Server, a.peer)
	require.Equal(t, m, a.m)
}

func TestNewServerIsAnswered(t *testing.T) {
	for name, configured := range map[string][]shard.Server{
		"unknown":                    nil,
		"listed by a cancelled plan": {{ID: 2, Addr: nowhere}},
	} {
		t.Run(name, func(t *testing.T) {
			parent := start(t, 1, func(o *Options) { o.Topology, o.Peers = oneCluster(nowhere), configured })
			child := startChild(t, parent)
			wantDelivery(t, child, parent)
			wantDelivery(t, parent, child)
		})
	}
}

func TestAnnouncedAddresses(t *testing.T) {
	s := start(t, 1, nil)

	// Invalid addresses are refused.
	for _, addr := range []string{"no port", strings.Repeat("x", maxAddrBytes) + ":1"} {
		_, err := s.peers.announce(shard.Server{ID: 2, Addr: addr})
		require.Error(t, err, "%q was accepted", addr)
	}

	// A link lasts as long as any connection that has announced it.
	first, _ := s.peers.announce(shard.Server{ID: 2, Addr: nowhere})
	second, _ := s.peers.announce(shard.Server{ID: 2, Addr: nowhere})
	first()
	require.NotNil(t, s.peers.link(2), "the link ended with the first of two connections")
	second()
	require.Nil(t, s.peers.link(2), "the link outlives its connections")

	// The number of announced servers is limited.
	s.peers.change(func() {
		for range maxAnnounced {
			s.peers.announced = append(s.peers.announced, &shard.Server{ID: 2, Addr: nowhere})
		}
	})
	_, err := s.peers.announce(shard.Server{ID: 3, Addr: nowhere})
	require.Error(t, err)
	require.Nil(t, s.peers.link(3))
}

func TestLinksFollowTheLog(t *testing.T) {
	two := start(t, 2, func(o *Options) { o.Peers = []shard.Server{{ID: 1, Addr: nowhere}} })
	one := start(t, 1, nil)
	split := splitAt(two.Addr())
	one.SetPlacement(txn.Table{}, split.Servers)
	wantDelivery(t, one, two)
	planned := one.peers.link(2)
	one.SetPlacement(tableWith(split), nil)
	require.Same(t, planned, one.peers.link(2), "the link of the plan was not kept for the table")

	one.SetPlacement(tableWith(split), []shard.Server{{ID: 3, Addr: nowhere}})
	one.SetPlacement(tableWith(split), nil)
	require.Nil(t, one.peers.link(3), "a server of a cancelled plan is still dialled")

	moved := start(t, 1, func(o *Options) { o.Peers = split.Servers })
	moved.SetPlacement(tableWith(splitAt(nowhere)), nil)
	wantDelivery(t, moved, two)
}

func TestHandshakeHasTheTable(t *testing.T) {
	s := start(t, 1, nil)
	table := tableWith(splitAt(nowhere))
	s.SetPlacement(table, nil)

	c, reply, err := Dial(t.Context(), s.Addr(), wire.Hello{})
	require.NoError(t, err)
	defer c.Close()
	require.Equal(t, shard.Version(2), reply.Placement)
	require.Equal(t, table, reply.Table)
}

// TestPlannedServerMustBeReached has a new server connect before the plan is logged.
func TestPlannedServerMustBeReached(t *testing.T) {
	parent := start(t, 1, func(o *Options) { o.Topology = oneCluster(nowhere) })
	child := startChild(t, parent)
	wantDelivery(t, child, parent)
	wantDelivery(t, parent, child)

	// The plan has a wrong address for the server. The report names both addresses.
	wrong := splitAt(nowhere)
	parent.SetPlacement(txn.Table{}, wrong.Servers)
	parent.Send(toPeer(2, probe(1))...)
	parent.log.await(t, `msg="no connection to peer" peer=2 addr=`+nowhere)
	ok, why := parent.Reached(2)
	require.False(t, ok)
	require.Contains(t, why, child.Addr())
	require.Contains(t, why, nowhere)

	// No message is delivered in either direction.
	child.Send(toPeer(1, probe(2), &wire.Hello{})...) // the second message ends the connection
	parent.log.await(t, "peer connection closed")
	require.Empty(t, parent.in)
	require.Empty(t, child.in)
}

func TestAddressesOfANewServer(t *testing.T) {
	at := func(addr string) []shard.Server { return splitAt(addr).Servers }
	for _, c := range []struct {
		configured, logged, planned []shard.Server
		want                        string
	}{
		{nil, nil, nil, "[announced]"},
		{nil, nil, at("plan"), "[plan]"},
		{at("file"), nil, at("plan"), "[file plan]"},
		{nil, at("table"), nil, "[table announced]"},
		{at("file"), at("table"), nil, "[file announced]"},
	} {
		p := peers{s: &Server{o: Options{Peers: c.configured}}, logged: c.logged, planned: c.planned, announced: []*shard.Server{&at("announced")[0]}}
		require.Equal(t, c.want, fmt.Sprint(p.addresses()[2]))
	}
}

func TestPortInUseOfANewServer(t *testing.T) {
	o := startChild(t, start(t, 1, nil)).o
	_, err := Listen(o)
	require.ErrorIs(t, err, ErrPortInUse)
	require.ErrorContains(t, err, "raftbank grow --cancel")
}
