package transport

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"raftbank/internal/core/shard"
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
		down := l.down.Load()
		if down == nil || l.conn.Load() != nil || l.planned.Load() {
			continue
		}
		u := Unreached{Peer: id, Addr: (*l.addrs.Load())[0], Cause: down.cause, For: time.Since(down.since)}
		if c := s.peers.callers.get(id); c != nil {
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

// noteDown records a failed attempt or the end of a connection. A new downtime starts only if the
// connection worked, that is, lasted at least backoffMax. During a downtime, only failures at the
// first address update the cause.
func (l *link) noteDown(addr, cause string, started time.Time, worked bool) {
	switch old := l.down.Load(); {
	case worked:
		l.s.peers.callers.forget(l.to) // the peer may have crashed and left its connection half open
		l.down.Store(&downtime{time.Now(), cause})
	case old == nil:
		l.down.Store(&downtime{started, cause})
	case addr == (*l.addrs.Load())[0]:
		l.down.Store(&downtime{old.since, cause})
	}
}

// causeOf describes a failure without the local port, which differs between attempts.
func causeOf(err error) string {
	var network *net.OpError
	var name *net.DNSError
	switch {
	case errors.As(err, &name):
		return "cannot resolve the host name: " + name.Err
	case errors.Is(err, errUnreachable), errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return "no response"
	case errors.Is(err, io.EOF):
		return "the connection was closed"
	case errors.As(err, &network):
		for err = network; errors.Unwrap(err) != nil; {
			err = errors.Unwrap(err)
		}
	}
	return err.Error()
}

// callers remembers the newest open connection from each peer that has proved its key.
type callers struct {
	mu   sync.Mutex
	open map[shard.ServerID]*caller // guarded by mu
}

type caller struct {
	host  string
	since time.Time
}

// add records a connection from a peer. The caller calls remove when the connection ends.
func (c *callers) add(id shard.ServerID, remote net.Addr) (remove func()) {
	host, _, _ := net.SplitHostPort(remote.String()) // a TCP address has a port
	added := &caller{host, time.Now()}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		c.open = map[shard.ServerID]*caller{}
	}
	c.open[id] = added
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.open[id] == added {
			delete(c.open, id)
		}
	}
}

func (c *callers) forget(id shard.ServerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.open, id)
}

func (c *callers) get(id shard.ServerID) *caller {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.open[id]
}
