package httpapi

import (
	"container/list"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
)

// crowd closes the connection that has been without a request for longest when there are more than limit.
type crowd struct {
	limit int

	mu sync.Mutex
	// guarded by mu
	all     map[net.Conn]*list.Element // nil: a request is under way
	resting list.List                  // those without a request, the oldest first
	// net/http reports an HTTP/2 connection as idle before its last response has been sent, so a
	// shutdown leaves those for it to close.
	http2  map[net.Conn]bool
	ending bool
}

func newCrowd() *crowd {
	return &crowd{limit: connLimit(openFileLimit()), all: map[net.Conn]*list.Element{}, http2: map[net.Conn]bool{}}
}

// state notes what a connection does. It is the ConnState hook of net/http.
func (c *crowd) state(conn net.Conn, s http.ConnState) {
	http2 := s == http.StateActive && speaksHTTP2(conn)
	c.mu.Lock()
	defer c.mu.Unlock()
	e, open := c.all[conn]
	if e != nil {
		c.resting.Remove(e)
	}
	switch s {
	case http.StateNew, http.StateIdle:
		if c.ending && !c.http2[conn] {
			delete(c.all, conn)
			cut(conn)
			return
		}
		c.all[conn] = c.resting.PushBack(conn)
	case http.StateActive:
		if open {
			c.all[conn] = nil
		}
		c.http2[conn] = http2
	case http.StateHijacked, http.StateClosed:
		delete(c.all, conn)
		delete(c.http2, conn)
	}
	if len(c.all) > c.limit && c.resting.Len() > 0 {
		oldest := c.resting.Remove(c.resting.Front()).(net.Conn)
		delete(c.all, oldest)
		cut(oldest)
	}
}

// dismiss closes the connections without a request, now and from now on, and perhaps the others.
func (c *crowd) dismiss(others bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ending = true
	for conn, e := range c.all {
		if others || e != nil && !c.http2[conn] {
			delete(c.all, conn)
			cut(conn)
		}
	}
}

// speaksHTTP2 reports whether a connection does. It waits for a handshake that is in progress.
func speaksHTTP2(conn net.Conn) bool {
	t, ok := conn.(*tls.Conn)
	return ok && t.ConnectionState().NegotiatedProtocol == "h2"
}

// cut closes a connection without the goodbye of TLS. If the other side reads nothing, that takes 5 seconds, and everybody would wait.
func cut(conn net.Conn) { _ = rawConn(conn).Close() }

// rawConn returns the connection below TLS, or conn itself.
func rawConn(conn net.Conn) net.Conn {
	if t, ok := conn.(*tls.Conn); ok {
		return t.NetConn()
	}
	return conn
}
