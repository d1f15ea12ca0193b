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

// errSilent is why a connection ended whose handshake made room for a newcomer's.
var errSilent = errors.New("too many pending handshakes: closed the one that was idle longest")

// errPlaceTaken is why a client's connection ended that made room for a newcomer's.
var errPlaceTaken = errors.New("too many client connections: closed the one that was idle longest")

// use says how a client uses its connection. Its place goes to a newcomer if nobody uses one less.
type use struct {
	last  atomic.Int64 // when something was read from it, or an answer was given to it, in Unix nanoseconds
	asked atomic.Bool  // a whole request has come
	open  atomic.Int32 // requests that have no answer yet, about
}

func (u *use) read() { u.last.Store(time.Now().UnixNano()) }

func (u *use) request() {
	u.asked.Store(true)
	u.open.Add(1)
}

// answer counts an answer; a sign of life answers no request. A request may have several answers, so this errs towards silence.
func (u *use) answer(request uint64) {
	u.last.Store(time.Now().UnixNano())
	if request != 0 && u.open.Load() > 0 {
		u.open.Add(-1)
	}
}

// rank orders connections: those that never asked anything, then those with nothing under way, then the others.
func (u *use) rank() int {
	switch {
	case !u.asked.Load():
		return 0
	case u.open.Load() <= 0:
		return 1
	}
	return 2
}

// admitStranger gives a new connection a place for its handshake. If all are taken the oldest one
// loses its own: an honest handshake takes a round trip, so who has waited longest is silent.
func (s *Server) admitStranger(nc net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.strangers) >= strangers {
		s.strangers[0].Close()
		s.strangers = slices.Delete(s.strangers, 0, 1)
	}
	s.strangers = append(s.strangers, nc)
}

// releaseStranger says whether the connection still had its place.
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

// endSilent closes the least used connection of the token that has most. The caller holds mu.
func (s *Server) endSilent() {
	silent := slices.MinFunc(s.heaviest(func(*Conn) int { return 1 }), func(a, b *Conn) int {
		return cmp.Or(cmp.Compare(a.use.rank(), b.use.rank()), cmp.Compare(a.use.last.Load(), b.use.last.Load()))
	})
	maps.DeleteFunc(s.clients, func(_ uint64, c *Conn) bool { return c == silent })
	if s.displaced.Add(1) == 1 { // there may be thousands: the counter tells of the others
		s.o.Logger.Warn("client connection limit reached: each new connection now closes the one that has been idle longest",
			"places", s.o.MaxClients)
	}
	silent.fail(errPlaceTaken)
}

// enter makes a client's connection known under a number. If all places are taken, the client that has been silent for
// longest loses its own, one with work under way last; peers have places of their own.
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
