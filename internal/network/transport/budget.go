package transport

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"net"
	"slices"

	"raftbank/internal/core/wire"
)

// ErrOverBudget is the reason for closing a client's connection when all client connections
// together exceed Options.ClientsBytes. The server closes the largest connection of the token that
// uses the most.
var ErrOverBudget = errors.New("the server's memory limit for client connections is reached, and this connection uses the most")

// charge adds n bytes to the connection's share of the budget. The caller holds mu.
func (c *Conn) charge(n int) {
	c.bytes += n
	c.budget.Add(int64(n))
}

// refund returns n bytes to the budget, but never more than the connection was charged:
// enforceBudget may already have refunded everything.
func (c *Conn) refund(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refundLocked(n)
}

// refundLocked is refund for a caller that holds mu.
func (c *Conn) refundLocked(n int) {
	n = min(n, c.bytes)
	c.bytes -= n
	c.budget.Add(-int64(n))
}

// charged returns how many bytes of the budget the connection uses.
func (c *Conn) charged() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes
}

// A meteredReader reads from an accepted connection, and charges the bytes of a partly received
// request to the budget. Only the connection's reading goroutine uses it, apart from pongs.
type meteredReader struct {
	nc      net.Conn
	r       io.Reader // reads from nc
	s       *Server
	c       *Conn // nil during the handshake and for peers, whose reads are not charged
	partial int   // bytes read since the last complete message
	counted int   // bytes charged: partial, plus the unfilled part of a large request's buffer
	hasSlot bool  // the reader holds a slot of Server.largeReads
	pongs   ponger
}

// acquireSlot waits for one of the few slots for connections that are processing a large request.
// Goroutines have no priorities, so hundreds of such connections at once would starve the server's
// event loop of CPU time.
func (m *meteredReader) acquireSlot() {
	m.s.largeReads <- struct{}{}
	m.hasSlot = true
}

// releaseSlot releases the slot, if the reader holds one. It must be called before anything that
// may block, so that a slow client cannot keep a slot.
func (m *meteredReader) releaseSlot() {
	if m.hasSlot {
		m.hasSlot = false
		<-m.s.largeReads
	}
}

// Read implements io.Reader.
func (m *meteredReader) Read(p []byte) (int, error) {
	m.releaseSlot()
	if m.c != nil && len(p) > readBufferBytes {
		m.chargeUpTo(m.partial + len(p)) // the buffer for a large request is allocated before its bytes arrive
	}
	m.pongs.reads.Add(1)
	n, err := m.r.Read(p)
	m.pongs.reads.Add(1)
	if m.c != nil && n > 0 {
		m.partial += n
		if m.partial > wire.HeaderBytes { // a ping is only a header, and leaves the connection idle
			m.c.activity.noteRead()
		}
		if m.partial > keptBufferBytes {
			m.acquireSlot()
		}
		m.chargeUpTo(m.partial)
	}
	return n, err
}

// chargeUpTo raises the charge for the current message to n bytes, and enforces the budget.
func (m *meteredReader) chargeUpTo(n int) {
	if n <= m.counted {
		return // the buffer was charged in advance
	}
	m.c.mu.Lock()
	m.c.charge(n - m.counted)
	m.c.mu.Unlock()
	m.counted = n
	m.s.enforceBudget()
}

// messageDone refunds the charge for a message that is complete. From here on, the Handler accounts
// for its memory.
func (m *meteredReader) messageDone() {
	m.c.refund(m.counted)
	m.partial, m.counted = 0, 0
}

// heaviest finds the token whose connections have the highest total weight, and returns those
// connections, oldest first. A server at a limit closes one of these, so that a token cannot
// displace another token's connections by spreading its load over many. In an open bank it returns
// all connections. The caller holds mu.
func (s *Server) heaviest(weight func(*Conn) int) (conns []*Conn) {
	totals, top := map[string]int{}, ""
	for _, id := range slices.Sorted(maps.Keys(s.clients)) {
		c := s.clients[id]
		if totals[c.token] += weight(c); len(conns) == 0 || totals[c.token] > totals[top] {
			top = c.token
		}
		conns = append(conns, c)
	}
	return slices.DeleteFunc(conns, func(c *Conn) bool { return c.token != top })
}

// enforceBudget closes client connections until the rest fit the budget. Each time, it picks the
// largest connection of the token that uses the most.
func (s *Server) enforceBudget() {
	if s.budget.Load() <= int64(s.o.ClientsBytes) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.budget.Load() > int64(s.o.ClientsBytes) && len(s.clients) > 0 {
		most := slices.MaxFunc(s.heaviest((*Conn).charged), func(a, b *Conn) int { return cmp.Compare(a.charged(), b.charged()) })
		bytes := most.charged()
		if bytes == 0 {
			return // the remaining bytes belong to connections that are already closing
		}
		s.dropped.Add(1)
		s.o.Logger.Warn("client disconnected", "remote", most.Remote(), "bytes", bytes, "err", ErrOverBudget)
		most.fail(ErrOverBudget)
		// Refund now rather than when the writer exits, or this loop would close more connections
		// than necessary.
		most.refund(most.charged())
	}
}
