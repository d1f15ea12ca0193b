package transport

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/platform"
)

// Unreached describes a peer to which this server's link is down.
type Unreached struct {
	Peer  shard.ServerID
	Addr  string        // the address that is dialled first
	Cause string        // of the last failure; failures of the same kind have the same text
	For   time.Duration // since the last link broke, or since the first attempt
	// Caller is the host of an open connection that the peer has dialled since the link broke, or
	// "" if there is none. Such a connection shows that the peer is running. CallerFor is the
	// connection's age.
	Caller    string
	CallerFor time.Duration
}

// Unreached returns the peers whose link is down, sorted by id. It omits the servers of a planned
// split, because Reached reports on them.
func (s *Server) Unreached() (all []Unreached) {
	for id, l := range *s.peers.links.Load() {
		down := l.downtime()
		if down == nil || l.planned.Load() {
			continue
		}
		u := Unreached{Peer: id, Addr: (*l.addrs.Load())[0], Cause: down.cause, For: time.Since(down.since)}
		if c := s.peers.callers.newest(id); c != nil {
			u.Caller, u.CallerFor = c.host, time.Since(c.since)
		}
		all = append(all, u)
	}
	slices.SortFunc(all, func(a, b Unreached) int { return cmp.Compare(a.Peer, b.Peer) })
	return all
}

// A downtime records since when and why a link has had no connection. It is immutable.
type downtime struct {
	since time.Time
	cause string
}

// downtime returns the link's current downtime, or nil. A link whose connection is a suspect
// counts as down.
func (l *link) downtime() *downtime {
	c := l.conn.Load()
	if c == nil {
		return l.down.Load()
	}
	if since := c.pings.silentSince.Load(); since != nil {
		return &downtime{*since, noResponse}
	}
	return nil
}

// noteDown records a failed attempt or the end of a connection. A new downtime starts only if the
// connection worked, that is, lasted at least backoffMax. During a downtime, only failures at the
// first address update the cause.
func (l *link) noteDown(addr, cause string, started time.Time, worked bool) {
	switch old := l.down.Load(); {
	case worked:
		l.s.peers.callers.doubt(l.to)
		l.down.Store(&downtime{time.Now(), cause})
	case old == nil:
		l.down.Store(&downtime{started, cause})
	case addr == (*l.addrs.Load())[0]:
		l.down.Store(&downtime{old.since, cause})
	}
}

// noResponse is the cause of every kind of silence.
const noResponse = "no response"

// causeOf describes a failure without the local port, which differs between attempts.
func causeOf(err error) string {
	var network *net.OpError
	var name *net.DNSError
	switch {
	case errors.As(err, &name):
		return "cannot resolve the host name: " + name.Err
	case errors.Is(err, errUnreachable), errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return noResponse
	case errors.Is(err, io.EOF):
		return "the connection was closed"
	case platform.IsConnRefused(err): // Windows has a long sentence for it
		return "connection refused"
	case errors.As(err, &network):
		for err = network; errors.Unwrap(err) != nil; {
			err = errors.Unwrap(err)
		}
	}
	return err.Error()
}

// Directions reports whether this server's link to a peer works, and whether the peer's link to this
// server does.
func (s *Server) Directions(peer shard.ServerID) (outgoing, incoming bool) {
	if l := s.peers.link(peer); l != nil {
		c := l.conn.Load()
		outgoing = c != nil && !c.pings.suspect()
	}
	return outgoing, s.peers.callers.hears(peer)
}
