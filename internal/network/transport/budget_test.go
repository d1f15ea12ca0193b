package transport

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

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
		require.NoError(t, c.Send(&wire.StatusRequest{}))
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

	// Only the second client is disconnected.
	a := s.in.next(t)
	require.True(t, a.closed)
	require.Equal(t, conns[1], a.conn)
	s.log.await(t, "memory limit for client connections")
	require.Equal(t, uint64(1), s.Dropped())

	// The first gets all its replies.
	for range 11 {
		m, err := clients[0].Receive()
		require.NoError(t, err)
		require.Len(t, m.(*wire.Reply).Body, mib)
	}

	// Once all clients have left, no memory is counted.
	third := dialClient(t, s)
	third.Close()
	a = s.in.next(t)
	require.True(t, a.closed, "got %+v", a)
	clients[0].Close()
	s.in.next(t)
	for deadline := time.Now().Add(wait); s.budget.Load() != 0; {
		require.False(t, time.Now().After(deadline), "%d bytes are still counted", s.budget.Load())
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
		require.NoError(t, err)
		nc, _, _ := dialWithToken(t, s, text)
		send(t, nc, &wire.StatusRequest{})
		a := s.in.next(t)
		for ; a.closed; a = s.in.next(t) {
			closed = append(closed, a.conn)
		}
		require.Equal(t, name, a.token)
		return a.conn
	}

	// The fifth connection closes the greedy token's oldest.
	other := connect("other")
	greedy := []uint64{connect("greedy"), connect("greedy"), connect("greedy"), connect("greedy")}
	if len(closed) == 0 {
		closed = append(closed, s.in.next(t).conn)
	}
	require.Equal(t, greedy[0], closed[0])

	// The memory limit closes that token's largest.
	s.mu.Lock()
	for id, kib := range map[uint64]int{other: 400, greedy[1]: 250, greedy[2]: 300, greedy[3]: 250} {
		c := s.clients[id]
		c.mu.Lock()
		c.charge(kib << 10)
		c.mu.Unlock()
	}
	s.mu.Unlock()
	s.enforceBudget()
	a := s.in.next(t)
	require.True(t, a.closed)
	require.Equal(t, greedy[2], a.conn)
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
		require.NoError(t, err)
		defer nc.Close()
		nc.SetWriteDeadline(time.Now().Add(wait))
		_, err = nc.Write(wire.Append(nil, clientHello()))
		require.NoError(t, err)

		// While the third client sends, the server closes the connection that uses the most memory.
		// That may be the third one itself, if the server has read less from the others by then.
		_, err = nc.Write(large[:len(large)-(3-i)*mib/2])
		if i < 2 {
			require.NoError(t, err, "client %d", i)
		}
		halves = append(halves, nc)
	}
	a := s.in.next(t)
	require.True(t, a.closed, "got %+v, want the end of a connection", a)
	s.log.await(t, "memory limit for client connections")

	// The two remaining clients complete their requests.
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
	require.Equal(t, 2, whole)
	require.GreaterOrEqual(t, rest, 2)
	require.Equal(t, uint64(1), s.Dropped())

	// Their memory is released.
	for deadline := time.Now().Add(wait); s.budget.Load() != 0; {
		require.False(t, time.Now().After(deadline), "%d bytes are still counted", s.budget.Load())
	}
}

// Connections that send nothing fill every handshake slot. A new client must connect without delay,
// and the oldest idle connection is closed.
func TestIdleHandshakesAreEvicted(t *testing.T) {
	s := start(t, 1, nil)
	var silent []net.Conn
	for range maxHandshakes {
		nc, err := net.Dial("tcp", s.Addr())
		require.NoError(t, err)
		defer nc.Close()
		silent = append(silent, nc)
	}
	began := time.Now()
	dialClient(t, s)
	require.Less(t, time.Since(began), handshakeTimeout/2)
	wantClosed(t, silent[0])
	s.log.await(t, "closed the one that was idle longest")
}
