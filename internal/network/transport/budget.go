package transport

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"net"
	"slices"
)

// ErrOverBudget says that the connections of all clients together held more bytes than a server may,
// of answers unsent and of requests half received, and that this one held most of them.
var ErrOverBudget = errors.New("the server's memory limit for client connections is reached, and this connection uses the most")

// charge puts n bytes more on the budget. The caller holds mu.
func (c *Conn) charge(n int) {
	c.bytes += n
	c.budget.Add(int64(n))
}

// refund takes n bytes off the budget again, or as many as the connection has there.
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

// charged returns what the connection has on the budget, in bytes.
func (c *Conn) charged() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes
}

// meter reads from a connection and counts what has come of a message that is not whole yet.
type meter struct {
	nc      net.Conn
	r       io.Reader // of nc
	s       *Server
	c       *Conn // nil during the handshake, and for peers: nothing is counted
	partial int   // bytes that came since the last whole message
	counted int   // on the budget: partial, and the rest of the buffer that they come into
	working bool  // at a large request, with one of the places for that
}

// work takes one of the few places for connections that read large requests. Hundreds at once would keep the server's loop from
// its processor, for goroutines have no priorities.
func (m *meter) work() {
	m.s.working <- struct{}{}
	m.working = true
}

// rest gives the place back, before anything is waited for.
func (m *meter) rest() {
	if m.working {
		m.working = false
		<-m.s.working
	}
}

// Read implements io.Reader.
func (m *meter) Read(p []byte) (int, error) {
	m.rest()
	if m.c != nil && len(p) > readBufferBytes {
		m.count(m.partial + len(p)) // the buffer of a large request is there before its bytes are
	}
	n, err := m.r.Read(p)
	if m.c != nil && n > 0 {
		m.c.use.read()
		m.partial += n
		if m.partial > keptBufferBytes {
			m.work()
		}
		m.count(m.partial)
	}
	return n, err
}

// count charges at least n bytes for the message that comes.
func (m *meter) count(n int) {
	if n <= m.counted {
		return // they come into a buffer that is counted
	}
	m.c.mu.Lock()
	m.c.charge(n - m.counted)
	m.c.mu.Unlock()
	m.counted = n
	m.s.relieve()
}

// whole says that a message is complete: whoever takes it counts it from now on.
func (m *meter) whole() {
	m.c.refund(m.counted)
	m.partial, m.counted = 0, 0
}

// heaviest returns the connections of the token whose connections weigh most in total, oldest
// first. A server at a limit closes one of these, so that a token cannot push out the connections of
// another by spreading its load over many. In an open bank it returns all. The caller holds mu.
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

// relieve closes the largest connections of the token that holds most, until the rest fit the budget.
func (s *Server) relieve() {
	if s.budget.Load() <= int64(s.o.ClientsBytes) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.budget.Load() > int64(s.o.ClientsBytes) && len(s.clients) > 0 {
		most := slices.MaxFunc(s.heaviest((*Conn).charged), func(a, b *Conn) int { return cmp.Compare(a.charged(), b.charged()) })
		bytes := most.charged()
		if bytes == 0 {
			return // what is left belongs to connections that end already
		}
		s.dropped.Add(1)
		s.o.Logger.Warn("client disconnected", "remote", most.Remote(), "bytes", bytes, "err", ErrOverBudget)
		most.fail(ErrOverBudget)
		// Its writer may take a moment to end; that must not end others meanwhile.
		most.refund(most.charged())
	}
}
