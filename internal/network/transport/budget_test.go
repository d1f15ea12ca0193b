package transport

import (
	"net"
	"testing"
	"time"

	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

// Two clients do not read their replies. Each stays within its own limit, but together they exceed
// the server's. Only the one that uses more memory is disconnected.
func TestClientsShareABudget(t *testing.T) {
	const mib = 1 << 20
	s := start(t, 1, func(o *Options) { o.QueueBytes, o.ClientsBytes = 64*mib, 24*mib })
	var conns []uint64
	var clients []*Conn
	for range 2 {
		c := dialClient(t, s)
		if err := c.Send(&wire.StatusRequest{}); err != nil {
			t.Fatal(err)
		}
		clients, conns = append(clients, c), append(conns, s.in.next(t).conn)
	}
	reply := &wire.Reply{Body: make([]byte, mib)}
	// The first client's 11 MiB fit the budget. The second one's 40 MiB exceed it, even though the
	// kernel buffers a few MiB per connection.
	for range 11 {
		s.Send(Envelope{Conn: conns[0], Message: reply})
	}
	for range 40 {
		s.Send(Envelope{Conn: conns[1], Message: reply})
	}
	if a := s.in.next(t); !a.closed || a.conn != conns[1] {
		t.Fatalf("got %+v, want the end of connection %d", a, conns[1])
	}
	s.log.await(t, "memory limit for client connections")
	if n := s.Dropped(); n != 1 {
		t.Errorf("dropped %d clients, want 1", n)
	}
	for range 11 {
		if m, err := clients[0].Receive(); err != nil || len(m.(*wire.Reply).Body) != mib {
			t.Fatalf("the client that holds less got %v, %v", m, err)
		}
	}
	third := dialClient(t, s)
	third.Close()
	if a := s.in.next(t); !a.closed {
		t.Fatalf("got %+v", a)
	}
	clients[0].Close()
	s.in.next(t)
	for deadline := time.Now().Add(wait); s.budget.Load() != 0; {
		if time.Now().After(deadline) {
			t.Fatalf("%d bytes are still counted", s.budget.Load())
		}
	}
}

// TestLimitsCloseConnectionsOfTheHeaviestToken: another token's connection stays open, although it
// is both the least recently used and the largest.
func TestLimitsCloseConnectionsOfTheHeaviestToken(t *testing.T) {
	authority := keys.New(testKeys)
	s := start(t, 1, func(o *Options) { o.Authority, o.MaxClients, o.ClientsBytes = authority, 4, 1<<20 })
	var closed []uint64
	connect := func(name string) uint64 {
		text, err := authority.Sign(keys.Token{Name: name, ID: name, Rights: keys.Transfer, From: time.Now().Add(-time.Hour), Until: time.Now().Add(time.Hour)})
		if err != nil {
			t.Fatal(err)
		}
		nc, _, _ := dialWithToken(t, s, text)
		send(t, nc, &wire.StatusRequest{})
		a := s.in.next(t)
		for ; a.closed; a = s.in.next(t) {
			closed = append(closed, a.conn)
		}
		if a.token != name {
			t.Errorf("a request of token %s arrived with the name %q", name, a.token)
		}
		return a.conn
	}
	other := connect("other")
	greedy := []uint64{connect("greedy"), connect("greedy"), connect("greedy"), connect("greedy")}
	if len(closed) == 0 {
		closed = append(closed, s.in.next(t).conn)
	}
	if closed[0] != greedy[0] {
		t.Fatalf("the connection limit closed connection %d, want %d", closed[0], greedy[0])
	}
	s.mu.Lock()
	for id, kib := range map[uint64]int{other: 400, greedy[1]: 250, greedy[2]: 300, greedy[3]: 250} {
		c := s.clients[id]
		c.mu.Lock()
		c.charge(kib << 10)
		c.mu.Unlock()
	}
	s.mu.Unlock()
	s.enforceBudget()
	if a := s.in.next(t); !a.closed || a.conn != greedy[2] {
		t.Errorf("the memory limit caused %+v, want the end of connection %d", a, greedy[2])
	}
}

// Three clients each send most of a large request and then pause, which exceeds the memory budget.
// One is disconnected and the others can finish. Complete requests no longer count.
func TestPartialRequestsShareTheBudget(t *testing.T) {
	const mib = 1 << 20
	s := start(t, 1, func(o *Options) { o.ClientsBytes = 16 * mib })
	large := wire.Append(nil, &wire.AdminRequest{Body: make([]byte, 7*mib)})
	var halves []net.Conn
	for i := range 3 {
		nc, err := net.Dial("tcp", s.Addr())
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		nc.SetWriteDeadline(time.Now().Add(wait))
		if _, err := nc.Write(wire.Append(nil, &wire.Hello{Role: wire.RoleClient})); err != nil {
			t.Fatal(err)
		}
		// While the third client sends, the server closes the connection that uses the most memory.
		// That may be the third one itself, if the server has read less from the others by then.
		if _, err := nc.Write(large[:len(large)-(3-i)*mib/2]); err != nil && i < 2 {
			t.Fatal(err)
		}
		halves = append(halves, nc)
	}
	if a := s.in.next(t); !a.closed {
		t.Fatalf("got %+v, want the end of a connection", a)
	}
	s.log.await(t, "memory limit for client connections")
	rest := 0
	for i, nc := range halves {
		if _, err := nc.Write(large[len(large)-(3-i)*mib/2:]); err == nil {
			rest++
		}
	}
	whole := 0
	for range 2 {
		if a := s.in.next(t); !a.closed && len(a.m.(*wire.AdminRequest).Body) == 7*mib {
			whole++
		}
	}
	if whole != 2 || rest < 2 || s.Dropped() != 1 {
		t.Errorf("%d of 2 requests arrived, %d were sent, %d clients dropped", whole, rest, s.Dropped())
	}
	for deadline := time.Now().Add(wait); s.budget.Load() != 0; {
		if time.Now().After(deadline) {
			t.Fatalf("%d bytes are still counted", s.budget.Load())
		}
	}
}

// Connections that send nothing fill every handshake slot. A new client must connect without delay,
// and the oldest idle connection is closed.
func TestIdleHandshakesAreEvicted(t *testing.T) {
	s := start(t, 1, nil)
	var silent []net.Conn
	for range maxHandshakes {
		nc, err := net.Dial("tcp", s.Addr())
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		silent = append(silent, nc)
	}
	began := time.Now()
	dialClient(t, s)
	if d := time.Since(began); d >= handshakeTimeout/2 {
		t.Errorf("a newcomer waited %v", d)
	}
	wantClosed(t, silent[0])
	s.log.await(t, "closed the one that was idle longest")
}
