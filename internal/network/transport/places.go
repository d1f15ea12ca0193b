package transport

import (
	"cmp"
	"errors"
	"maps"
	"net"
	"slices"
	"sync/atomic"
	"time"
)

// errHandshakeEvicted is the reason for closing a connection whose handshake slot was needed for a
// newer connection.
var errSilent = errors.New("too many pending handshakes: closed the one that was idle longest")

// errClientEvicted is the reason for closing a client's connection when a new client connects to a
// server that is at Options.MaxClients.
var errPlaceTaken = errors.New("too many client connections: closed the one that was idle longest")

// activity records how a client uses its connection, so that a full server can evict the least
// active one.
type use struct {
	last  atomic.Int64 // time of the last read or reply, in Unix nanoseconds
	asked atomic.Bool  // at least one complete request has arrived
	open  atomic.Int32 // approximate number of unanswered requests
}

func (u *use) read() { u.last.Store(time.Now().UnixNano()) }

func (u *use) request() {
	u.asked.Store(true)
	u.open.Add(1)
}

// noteReply records a reply. Request number 0 marks a heartbeat, which answers no request. A
// request can have several replies, so pending may be too low, and the connection may look idler
// than it is.
func (u *use) answer(request uint64) {
	u.last.Store(time.Now().UnixNano())
	if request != 0 && u.open.Load() > 0 {
		u.open.Add(-1)
	}
}

// rank orders connections for eviction, lowest first: those that have never sent a request, then
// those without pending requests, then the rest.
func (u *use) rank() int {
	switch {
	case !u.asked.Load():
		return 0
	case u.open.Load() <= 0:
		return 1
	}
	return 2
}

// beginHandshake gives a new connection a handshake slot. If all slots are taken, it closes the
// oldest connection. A normal handshake takes only a few round trips, so the oldest one has
// probably stalled.
func (s *Server) admitStranger(nc net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.strangers) >= strangers {
		s.strangers[0].Close()
		s.strangers = slices.Delete(s.strangers, 0, 1)
	}
	s.strangers = append(s.strangers, nc)
}

// endHandshake frees the connection's handshake slot. It returns false if the connection had been
// evicted from it.
func (s *Server) releaseStranger(nc net.Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.strangers, nc)
	if i < 0 {
		return false
	}
	s.strangers = slices.Delete(s.strangers, i, i+1)
	return true
}

// evictIdleClient closes the least active connection of the token that has the most connections.
// The caller holds mu.
func (s *Server) endSilent() {
	silent := slices.MinFunc(s.heaviest(func(*Conn) int { return 1 }), func(a, b *Conn) int {
		return cmp.Or(cmp.Compare(a.use.rank(), b.use.rank()), cmp.Compare(a.use.last.Load(), b.use.last.Load()))
	})
	maps.DeleteFunc(s.clients, func(_ uint64, c *Conn) bool { return c == silent })
	if s.displaced.Add(1) == 1 { // log only the first of possibly thousands; Displaced counts them all
		s.o.Logger.Warn("client connection limit reached: each new connection now closes the one that has been idle longest",
			"places", s.o.MaxClients)
	}
	silent.fail(errPlaceTaken)
}

// addClient registers a client's connection and returns its number, which is never 0 and never
// reused. If the server is at Options.MaxClients, it first evicts another client. Peers do not
// count towards that limit.
func (s *Server) enter(c *Conn) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.clients) >= s.o.MaxClients {
		s.endSilent()
	}
	s.lastConn++
	s.clients[s.lastConn] = c
	return s.lastConn
}
