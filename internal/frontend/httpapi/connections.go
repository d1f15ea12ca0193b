package httpapi

import (
	"container/list"
	"crypto/tls"
	"net"
	"net/http"
	"sync"

	"raftbank/internal/support/platform"
)

// connTracker tracks the open connections. When there are more than limit, it closes the one that
// has been idle longest.
type connTracker struct {
	limit int

	mu sync.Mutex
	// guarded by mu
	all  map[net.Conn]*list.Element // each connection's element of idle; nil during a request
	idle list.List                  // connections without a request, longest idle first
	// net/http reports an HTTP/2 connection as idle before its last response has been sent, so a
	// shutdown lets net/http close these connections.
	http2  map[net.Conn]bool
	ending bool
}

func newConnTracker() *connTracker {
	return &connTracker{limit: connLimit(platform.OpenFileLimit()), all: map[net.Conn]*list.Element{}, http2: map[net.Conn]bool{}}
}

// state records a connection's new state. It is the ConnState hook of net/http.
func (c *connTracker) state(conn net.Conn, s http.ConnState) {
	http2 := s == http.StateActive && speaksHTTP2(conn)
	c.mu.Lock()
	defer c.mu.Unlock()
	e, open := c.all[conn]
	if e != nil {
		c.idle.Remove(e)
	}
	switch s {
	case http.StateNew, http.StateIdle:
		if c.ending && !c.http2[conn] {
			delete(c.all, conn)
			cut(conn)
			return
		}
		c.all[conn] = c.idle.PushBack(conn)
	case http.StateActive:
		if open {
			c.all[conn] = nil
		}
		c.http2[conn] = http2
	case http.StateHijacked, http.StateClosed:
		delete(c.all, conn)
		delete(c.http2, conn)
	}
	if len(c.all) > c.limit && c.idle.Len() > 0 {
		oldest := c.idle.Remove(c.idle.Front()).(net.Conn)
		delete(c.all, oldest)
		cut(oldest)
	}
}

// closeForShutdown closes idle connections, now and from now on, except for those that use HTTP/2.
// If all is set, it closes every open connection.
func (c *connTracker) closeForShutdown(all bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ending = true
	for conn, e := range c.all {
		if all || e != nil && !c.http2[conn] {
			delete(c.all, conn)
			cut(conn)
		}
	}
}

// speaksHTTP2 reports whether a connection uses HTTP/2. It waits for a handshake that is in
// progress.
func speaksHTTP2(conn net.Conn) bool {
	t, ok := conn.(*tls.Conn)
	return ok && t.ConnectionState().NegotiatedProtocol == "h2"
}

// cut closes a connection without sending the TLS close_notify alert. Sending it can block for 5
// seconds if the peer does not read, and other connections would wait for the tracker's lock.
func cut(conn net.Conn) { _ = rawConn(conn).Close() }

// rawConn returns the connection below TLS, or conn itself.
func rawConn(conn net.Conn) net.Conn {
	if t, ok := conn.(*tls.Conn); ok {
		return t.NetConn()
	}
	return conn
}
