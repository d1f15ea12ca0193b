package transport

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"raftbank/internal/core/shard"
)

const (
	// maxAnnounced bounds the open connections on which a server has announced its address.
	maxAnnounced = 5 * shard.MaxClusters
	// maxAddrBytes is the length of the longest host name with a port.
	maxAddrBytes = 253 + len(":65535")
)

// peers maintains one link to every other known server. Servers are known from three sources: the
// configuration, the log, and announcements, which servers of new clusters make when they dial. A
// link is stopped when no source names its server any more.
type peers struct {
	s *Server
	// links is copy-on-write, so that sending takes no lock.
	links   atomic.Pointer[map[shard.ServerID]*link]
	callers callers

	mu sync.Mutex
	// guarded by mu
	ctx       context.Context // parent of all links' contexts; set by start
	reloaded  shard.Addresses // from the latest reload of the configuration file
	logged    []shard.Server  // of the splits in the placement table
	planned   []shard.Server  // of a split that this cluster has planned and not yet logged
	announced []*shard.Server // one for each open connection, oldest first
}

// link returns the link to a server, or nil.
func (p *peers) link(id shard.ServerID) *link { return (*p.links.Load())[id] }

// start dials the configured servers.
func (p *peers) start(ctx context.Context) { p.change(func() { p.ctx = ctx }) }

// setLogged replaces the servers that are known from the log.
func (p *peers) setLogged(logged, planned []shard.Server) {
	p.change(func() { p.logged, p.planned = logged, planned })
}

// SetAddresses replaces the configured addresses of other servers. Links to a previous address are
// closed, and later handshakes report the new addresses. It adds no peer, and must be called after
// Serve.
func (s *Server) SetAddresses(addresses shard.Addresses) {
	others := maps.Clone(addresses)
	delete(others, s.o.Server) // the listener stays where it is
	s.founding.Store(s.o.Topology.Founding().WithAddresses(others))
	s.peers.change(func() { s.peers.reloaded = others })
}

// Addresses returns this server's configured address and, for every other server, the address that
// is dialled first.
func (s *Server) Addresses() shard.Addresses {
	all := s.o.Topology.Addresses()
	for id, l := range *s.peers.links.Load() {
		all[id] = (*l.addrs.Load())[0]
	}
	return all
}

// announce records the address of a server that has proved its key. The caller calls withdraw when
// that server's connection ends.
func (p *peers) announce(server shard.Server) (withdraw func(), err error) {
	if _, _, err := net.SplitHostPort(server.Addr); err != nil || len(server.Addr) > maxAddrBytes {
		return nil, fmt.Errorf("server %s announced the invalid address %.80q", server.ID, server.Addr)
	}
	p.change(func() {
		if len(p.announced) >= maxAnnounced {
			err = fmt.Errorf("server %s is refused: servers of new clusters have %d connections, which is the limit", server.ID, maxAnnounced)
			return
		}
		p.announced = append(p.announced, &server)
		if l := p.link(server.ID); l != nil {
			l.failure.Store(nil) // the failure may predate that server's start
		}
	})
	return func() {
		p.change(func() {
			p.announced = slices.DeleteFunc(p.announced, func(s *shard.Server) bool { return s == &server })
		})
	}, err
}

// change runs f under the lock, and then starts and stops links to match the new state. A link that
// loses one of its addresses is replaced, because it may be connected to that address.
func (p *peers) change(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
	old, next := *p.links.Load(), map[shard.ServerID]*link{}
	for id, addrs := range p.addresses() {
		l := old[id]
		keep := l != nil && !slices.ContainsFunc(*l.addrs.Load(), func(a string) bool { return !slices.Contains(addrs, a) })
		if !keep {
			l = &link{s: p.s, to: id}
		}
		l.addrs.Store(&addrs)
		l.planned.Store(p.isPlanned(id))
		next[id] = l
		if !keep {
			ctx, stop := context.WithCancel(p.ctx)
			l.stop = stop
			p.s.wg.Go(func() { l.run(ctx) })
		}
	}
	p.links.Store(&next)
	for id, l := range old {
		if next[id] != l {
			l.stop()
		}
	}
}

func (p *peers) isPlanned(id shard.ServerID) bool { return hasServer(p.planned, id) }

func hasServer(servers []shard.Server, id shard.ServerID) bool {
	return slices.ContainsFunc(servers, func(s shard.Server) bool { return s.ID == id })
}

// addresses returns the addresses at which to dial each server, in order. A configured address
// comes first, and replaces the one in the placement table. It does not replace the address in a
// plan, because the configuration may still list the servers of a cancelled plan, whose ids the
// next plan reuses.
//
// A planned server is never dialled at the address that it announces. Clients do not learn that
// address, so the split must not depend on it.
func (p *peers) addresses() map[shard.ServerID][]string {
	all := map[shard.ServerID][]string{}
	add := func(s shard.Server) {
		if s.ID != p.s.o.Server && !slices.Contains(all[s.ID], s.Addr) {
			all[s.ID] = append(all[s.ID], s.Addr)
		}
	}
	for _, s := range p.reloaded.Apply(p.s.o.Peers) {
		add(s)
	}
	for _, s := range p.reloaded.Apply(p.logged) {
		if all[s.ID] == nil {
			add(s)
		}
	}
	for _, s := range p.planned {
		add(s)
	}
	for _, s := range p.announced {
		if !p.isPlanned(s.ID) {
			add(*s)
		}
	}
	return all
}

// ignores reports whether id is a planned server to which this server has no connection. Messages
// from such a server are dropped, so that it does not count as ready for the split.
func (p *peers) ignores(id shard.ServerID) bool {
	l := p.link(id)
	return l != nil && l.planned.Load() && l.conn.Load() == nil
}

// announcedAddr returns the address that a connected server has announced, or "".
func (p *peers) announcedAddr(id shard.ServerID) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range slices.Backward(p.announced) {
		if s.ID == id {
			return s.Addr
		}
	}
	return ""
}
