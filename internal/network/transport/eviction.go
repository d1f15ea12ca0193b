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
var errHandshakeEvicted = errors.New("too many pending handshakes: closed the one that was idle longest")

// errClientEvicted is the reason for closing a client's connection when a new client connects to a
// server that is at Options.MaxClients.
var errClientEvicted = errors.New("too many client connections: closed the one that was idle longest")

// activity records how a client uses its connection, so that a full server can evict the least
// active one.
type activity struct {
	last         atomic.Int64 // time of the last read or reply, in Unix nanoseconds
	hasRequested atomic.Bool  // at least one complete request has arrived
	pending      atomic.Int32 // approximate number of unanswered requests
}

func (u *activity) noteRead() { u.last.Store(time.Now().UnixNano()) }

func (u *activity) noteRequest() {
	u.hasRequested.Store(true)
	u.pending.Add(1)
}

// noteReply records a reply. Request number 0 marks a heartbeat, which answers no request. A
// request can have several replies, so pending may be too low, and the connection may look idler
// than it is.
func (u *activity) noteReply(request uint64) {
	u.last.Store(time.Now().UnixNano())
	if request != 0 && u.pending.Load() > 0 {
		u.pending.Add(-1)
	}
}

// rank orders connections for eviction, lowest first: those that have never sent a request, then
// those without pending requests, then the rest.
func (u *activity) rank() int {
	switch {
	case !u.hasRequested.Load():
		return 0
	case u.pending.Load() <= 0:
		return 1
	}
	return 2
}

// beginHandshake gives a new connection a handshake slot. If all slots are taken, it closes the
// oldest connection. A normal handshake takes only a few round trips, so the oldest one has
// probably stalled.
func (s *Server) beginHandshake(nc net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.handshakes) >= maxHandshakes {
		s.handshakes[0].Close()
		s.handshakes = slices.Delete(s.handshakes, 0, 1)
	}
	s.handshakes = append(s.handshakes, nc)
}

// endHandshake frees the connection's handshake slot. It returns false if the connection had been
// evicted from it.
func (s *Server) endHandshake(nc net.Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.handshakes, nc)
	if i < 0 {
		return false
	}
	s.handshakes = slices.Delete(s.handshakes, i, i+1)
	return true
}

// evictIdleClient closes the least active connection of the token that has the most connections.
// The caller holds mu.
func (s *Server) evictIdleClient() {
	silent := slices.MinFunc(s.heaviest(func(*Conn) int { return 1 }), func(a, b *Conn) int {
		return cmp.Or(cmp.Compare(a.activity.rank(), b.activity.rank()), cmp.Compare(a.activity.last.Load(), b.activity.last.Load()))
	})
	maps.DeleteFunc(s.clients, func(_ uint64, c *Conn) bool { return c == silent })
	if s.displaced.Add(1) == 1 { // log only the first of possibly thousands; Displaced counts them all
		s.o.Logger.Warn("client connection limit reached: each new connection now closes the one that has been idle longest",
			"places", s.o.MaxClients)
	}
	silent.fail(errClientEvicted)
}

// addClient registers a client's connection and returns its number, which is never 0 and never
// reused. If the server is at Options.MaxClients, it first evicts another client. Peers do not
// count towards that limit.
func (s *Server) addClient(c *Conn) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.clients) >= s.o.MaxClients {
		s.evictIdleClient()
	}
	s.lastConn++
	s.clients[s.lastConn] = c
	return s.lastConn
}
