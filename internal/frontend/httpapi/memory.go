package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Thresholds of the Go runtime's memory that keep a process below 1 GiB. The rest is for the
// program's code, and for what is allocated between two checks.
const (
	safeBytes     = 576 << 20 // with no more than this left after a collection, nothing is closed
	overloadBytes = 704 << 20 // above this, all traffic waits for a collection
	// collectBytes is the garbage collector's soft limit. It is well above overloadBytes, because a
	// process whose live memory reaches the soft limit does little else than collect.
	collectBytes = 800 << 20

	checkEveryBytes = 64 << 10 // the traffic between two checks of the memory
	acceptBytes     = 4 << 10  // the traffic that a new connection counts as
)

// memoryGuard is the last line of defence against running out of memory. The limits and quotas
// cannot see what net/http and crypto/tls allocate for unfinished handshakes, headers and streams,
// and the sum of their maximums is more than real load ever takes. So the guard measures, and closes
// connections when the process is about to exceed its bound.
//
// The measuring is done by the connections, in proportion to their traffic. A timer would not get
// to run while thousands of connections allocate.
type memoryGuard struct {
	log     io.Writer
	used    func() uint64 // returns the memory in use, in bytes
	collect func()

	uncheckedBytes atomic.Int64  // stays above checkEveryBytes during a check, so that all traffic waits
	turn           chan struct{} // holds a value during a check
	logged         time.Time     // owned by the goroutine that has the turn

	mu    sync.Mutex
	conns map[*guardedConn]struct{} // guarded by mu
}

func newMemoryGuard(log io.Writer) *memoryGuard {
	return &memoryGuard{log: log, used: usedBytes, collect: runtime.GC, turn: make(chan struct{}, 1), conns: map[*guardedConn]struct{}{}}
}

// LimitMemory keeps the whole process below 1 GiB: it sets the garbage collector's limit, unless
// GOMEMLIMIT is lower, and closes connections if that is not enough, which it reports to log. Call
// it before Serve, and only in a process whose memory is used for little else.
func (s *Server) LimitMemory(log io.Writer) {
	debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), collectBytes))
	s.guard = newMemoryGuard(log)
}

// usedBytes returns the runtime's memory without the pages that are free.
func usedBytes() uint64 {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}, {Name: "/memory/classes/heap/free:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() - samples[1].Value.Uint64() - samples[2].Value.Uint64()
}

// pass counts traffic, and checks the memory when a check is due. It returns false if the channel
// closed is closed while it waits for the check.
func (g *memoryGuard) pass(bytes int, closed <-chan struct{}) bool {
	if g.uncheckedBytes.Add(int64(bytes)) < checkEveryBytes {
		return true
	}
	select {
	case g.turn <- struct{}{}:
	case <-closed:
		return false
	}
	defer func() { <-g.turn }()
	// An earlier check has reset the count, but this traffic has yet to take its memory.
	if g.uncheckedBytes.Add(int64(bytes)) >= checkEveryBytes {
		g.check()
		g.uncheckedBytes.Store(0)
	}
	return true
}

// check closes a quarter of the connections if too much memory is in use. It first closes
// connections that have never had a request admitted, and then those whose last admitted request is
// oldest. Idle and stalled callers are thus disconnected before busy callers.
func (g *memoryGuard) check() {
	if g.used() < overloadBytes {
		return
	}
	g.collect()
	used := g.used()
	if used <= safeBytes {
		return
	}
	type candidate struct {
		*guardedConn
		admittedNs int64
	}
	g.mu.Lock()
	all := make([]candidate, 0, len(g.conns))
	for c := range g.conns {
		all = append(all, candidate{c, c.admittedNs.Load()})
	}
	g.mu.Unlock()
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.admittedNs, b.admittedNs), a.accepted.Compare(b.accepted))
	})
	closing := all[:(len(all)+3)/4]
	for _, c := range closing {
		_ = c.Close() // its caller may have closed it already
	}
	if time.Since(g.logged) >= time.Second {
		g.logged = time.Now()
		_, _ = fmt.Fprintf(g.log, "warning: closed %d of %d HTTP connections because %d MiB of memory are in use and the limit is %d MiB; if this is normal load, add a client server\n",
			len(closing), len(all), used>>20, safeBytes>>20)
	}
}

// guardedListener puts every connection under a memoryGuard.
type guardedListener struct {
	net.Listener
	guard *memoryGuard
}

// Accept implements net.Listener.
func (l guardedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	l.guard.pass(acceptBytes, nil)
	c := &guardedConn{Conn: conn, guard: l.guard, accepted: time.Now(), closed: make(chan struct{})}
	l.guard.mu.Lock()
	defer l.guard.mu.Unlock()
	l.guard.conns[c] = struct{}{}
	return c, nil
}

// guardedConn is a connection whose traffic passes a memoryGuard.
type guardedConn struct {
	net.Conn
	guard      *memoryGuard
	accepted   time.Time
	admittedNs atomic.Int64 // when a request that needs a right was last admitted; 0: never
	closed     chan struct{}
}

// connKey is the context key of a request's *guardedConn.
type connKey struct{}

// noteAdmitted records that the connection of a request has a legitimate caller.
func noteAdmitted(ctx context.Context) {
	if c, ok := ctx.Value(connKey{}).(*guardedConn); ok {
		c.admittedNs.Store(time.Now().UnixNano())
	}
}

// Read implements io.Reader.
func (c *guardedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 && !c.guard.pass(n, c.closed) {
		return 0, net.ErrClosed
	}
	return n, err
}

// Write implements io.Writer.
func (c *guardedConn) Write(b []byte) (int, error) {
	if !c.guard.pass(len(b), c.closed) {
		return 0, net.ErrClosed
	}
	return c.Conn.Write(b)
}

// Close implements io.Closer.
func (c *guardedConn) Close() error {
	c.guard.mu.Lock()
	if _, open := c.guard.conns[c]; open {
		delete(c.guard.conns, c)
		close(c.closed)
	}
	c.guard.mu.Unlock()
	return c.Conn.Close()
}

// CloseWrite is what net/http uses to deliver a refusal before it closes a connection with unread
// input.
func (c *guardedConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}
