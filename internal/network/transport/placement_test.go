package transport

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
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
	if err != nil {
		t.Fatal(err)
	}
	addr := fmt.Sprintf("127.0.0.1:%d", ports[0])
	founding := oneCluster(parent.Addr())
	grown, err := founding.Grow(splitAt(addr))
	if err != nil {
		t.Fatal(err)
	}
	return start(t, 2, func(o *Options) { o.Shard, o.Topology, o.Peers, o.Listen = 2, *grown, grown.Servers(), addr })
}

func wantDelivery(t *testing.T, from, to *testServer) {
	t.Helper()
	from.log.await(t, `msg="connected to peer" peer=`+to.o.Server.String())
	m := &wire.TableRequest{Table: tableWith(splitAt(nowhere))}
	from.Send(toPeer(to.o.Server, m)...)
	if a := to.in.next(t); a.peer != from.o.Server || !reflect.DeepEqual(a.m, m) {
		t.Fatalf("got %+v", a)
	}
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
	for _, addr := range []string{"no port", strings.Repeat("x", maxAddrBytes) + ":1"} {
		if _, err := s.peers.announce(shard.Server{ID: 2, Addr: addr}); err == nil {
			t.Errorf("%q was accepted", addr)
		}
	}
	first, _ := s.peers.announce(shard.Server{ID: 2, Addr: nowhere})
	second, _ := s.peers.announce(shard.Server{ID: 2, Addr: nowhere})
	first()
	if s.peers.link(2) == nil {
		t.Error("the link ended with the first of two connections")
	}
	second()
	if s.peers.link(2) != nil {
		t.Error("the link outlives its connections")
	}
	s.peers.change(func() {
		for range maxAnnounced {
			s.peers.announced = append(s.peers.announced, &shard.Server{ID: 2, Addr: nowhere})
		}
	})
	if _, err := s.peers.announce(shard.Server{ID: 3, Addr: nowhere}); err == nil || s.peers.link(3) != nil {
		t.Errorf("a server over the limit was accepted (%v)", err)
	}
}

func TestLinksFollowTheLog(t *testing.T) {
	two := start(t, 2, func(o *Options) { o.Peers = []shard.Server{{ID: 1, Addr: nowhere}} })
	one := start(t, 1, nil)
	split := splitAt(two.Addr())
	one.SetPlacement(txn.Table{}, split.Servers)
	wantDelivery(t, one, two)
	planned := one.peers.link(2)
	one.SetPlacement(tableWith(split), nil)
	if one.peers.link(2) != planned {
		t.Error("the link of the plan was not kept for the table")
	}

	one.SetPlacement(tableWith(split), []shard.Server{{ID: 3, Addr: nowhere}})
	one.SetPlacement(tableWith(split), nil)
	if one.peers.link(3) != nil {
		t.Error("a server of a cancelled plan is still dialled")
	}

	moved := start(t, 1, func(o *Options) { o.Peers = split.Servers })
	moved.SetPlacement(tableWith(splitAt(nowhere)), nil)
	wantDelivery(t, moved, two)
}

func dialAs(t *testing.T, s *testServer, legacy bool) (*Conn, wire.HelloReply, error) {
	t.Helper()
	h := wire.Hello{Legacy: legacy}
	if underTLS {
		h.Token = token(t, keys.New(testKeys), keys.Read, time.Hour)
	}
	c, reply, err := Dial(t.Context(), s.Addr(), h)
	if err == nil {
		t.Cleanup(func() { c.Close() })
		if err := c.Send(&wire.TableRequest{}); err != nil {
			t.Fatal(err)
		}
	}
	return c, reply, err
}

func TestOldClientsAreDisconnectedByASplit(t *testing.T) {
	s, table := start(t, 1, nil), tableWith(splitAt(nowhere))
	old, reply, err := dialAs(t, s, true)
	if err != nil || !reply.Legacy {
		t.Fatalf("before a split: %+v, %v", reply, err)
	}
	s.in.next(t)
	current, reply, err := dialAs(t, s, false)
	if err != nil || reply.Legacy {
		t.Fatalf("a current client: %+v, %v", reply, err)
	}
	conn := s.in.next(t).conn
	s.SetPlacement(txn.Table{}, table.Splits[0].Servers)
	if s.LegacyClients() != 1 {
		t.Errorf("%d old clients are counted, want 1", s.LegacyClients())
	}

	s.SetPlacement(table, nil)
	if m, err := old.Receive(); err == nil {
		t.Errorf("the old client got %+v", m)
	}
	var refused *RefusedError
	if _, _, err := dialAs(t, s, true); !errors.As(err, &refused) || !strings.Contains(refused.Reason, "upgrade this client") {
		t.Errorf("an old client connects: %v", err)
	}
	if s.LegacyHellos() != 2 {
		t.Errorf("%d attempts of old clients are counted, want 2", s.LegacyHellos())
	}
	want := &wire.Reply{Status: wire.StatusWrongShard, Table: table}
	s.Send(Envelope{Conn: conn, Message: want})
	if got, err := current.Receive(); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the current client got %+v, %v", got, err)
	}
	if _, reply, err := dialAs(t, s, false); err != nil || reply.Placement != 2 || !reflect.DeepEqual(reply.Table, table) {
		t.Errorf("after the split: %+v, %v", reply, err)
	}
}

func TestOldClientGetsNoTable(t *testing.T) {
	s := start(t, 1, nil)
	old, _, err := dialAs(t, s, true)
	if err != nil {
		t.Fatal(err)
	}
	s.Send(Envelope{Conn: s.in.next(t).conn, Message: &wire.Reply{Table: tableWith(splitAt(nowhere))}})
	if m, err := old.Receive(); err == nil {
		t.Errorf("the old client got %+v", m)
	}
}

// TestPlannedServerMustBeReached has a new server connect before the plan is logged.
func TestPlannedServerMustBeReached(t *testing.T) {
	parent := start(t, 1, func(o *Options) { o.Topology = oneCluster(nowhere) })
	child := startChild(t, parent)
	wantDelivery(t, child, parent)
	wantDelivery(t, parent, child)

	wrong := splitAt(nowhere)
	parent.SetPlacement(txn.Table{}, wrong.Servers)
	parent.Send(toPeer(2, probe(1))...)
	parent.log.await(t, `msg="no connection to peer" peer=2 addr=`+nowhere)
	if ok, why := parent.Reached(2); ok || !strings.Contains(why, child.Addr()) || !strings.Contains(why, nowhere) {
		t.Errorf("reached: %t, %q; want both addresses", ok, why)
	}
	child.Send(toPeer(1, probe(2), &wire.Hello{})...) // the second message ends the connection
	parent.log.await(t, "peer connection closed")
	if len(parent.in)+len(child.in) > 0 {
		t.Errorf("the parent got %d messages and the planned server %d", len(parent.in), len(child.in))
	}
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
		if got := fmt.Sprint(p.addresses()[2]); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestPortInUseOfANewServer(t *testing.T) {
	o := startChild(t, start(t, 1, nil)).o
	if _, err := Listen(o); !errors.Is(err, ErrPortInUse) || !strings.Contains(err.Error(), "raftbank grow --cancel") {
		t.Errorf("got %v", err)
	}
}
