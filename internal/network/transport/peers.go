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

// peers keeps one link to every other server that is known. There are three sources: the
// configuration, the log, and the servers of new clusters, which announce their address when they
// dial. A link ends when no source names its server any more.
type peers struct {
	s *Server
	// links is replaced and never changed, so that sending takes no lock.
	links atomic.Pointer[map[shard.ServerID]*link]

	mu sync.Mutex
	// guarded by mu
	ctx       context.Context // ends all links; set by start
	logged    []shard.Server
	announced []*shard.Server // one for each open connection, the oldest first
}

// link returns the link to a server, or nil.
func (p *peers) link(id shard.ServerID) *link { return (*p.links.Load())[id] }

// start dials the configured servers.
func (p *peers) start(ctx context.Context) { p.change(func() { p.ctx = ctx }) }

// setLogged replaces the servers that the log names.
func (p *peers) setLogged(servers []shard.Server) { p.change(func() { p.logged = servers }) }

// announce adds a server that has proved its key, until withdraw is called.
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
	})
	return func() {
		p.change(func() {
			p.announced = slices.DeleteFunc(p.announced, func(s *shard.Server) bool { return s == &server })
		})
	}, err
}

// change runs f under the lock, and then starts and ends links to match.
func (p *peers) change(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
	old, next := *p.links.Load(), map[shard.ServerID]*link{}
	for id, addrs := range p.addresses() {
		l, known := old[id]
		if !known {
			l = &link{s: p.s, to: id}
		}
		l.addrs.Store(&addrs)
		if next[id] = l; !known {
			ctx, stop := context.WithCancel(p.ctx)
			l.stop = stop
			p.s.wg.Go(func() { l.run(ctx) })
		}
	}
	p.links.Store(&next)
	for id, l := range old {
		if next[id] == nil {
			l.stop()
		}
	}
}

// addresses returns where to dial each server. The configured address comes first. An announced
// address is tried in turn with it, because the configuration may still have the servers of a
// cancelled plan, whose ids the next plan reuses. The logged address is used if there is no other.
func (p *peers) addresses() map[shard.ServerID][]string {
	all, current := map[shard.ServerID][]string{}, map[shard.ServerID][]string{}
	for _, s := range p.logged {
		all[s.ID] = []string{s.Addr}
	}
	for _, s := range p.announced {
		current[s.ID] = []string{s.Addr}
	}
	for _, s := range p.s.o.Peers {
		current[s.ID] = slices.Compact(append([]string{s.Addr}, current[s.ID]...))
	}
	maps.Copy(all, current)
	delete(all, p.s.o.Server)
	return all
}
