package transport

import (
	"errors"
	"fmt"
	"slices"
	"syscall"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// A client of release 0.2.0 routes by the founding table and cannot learn another. After a split it
// is refused in the handshake, and its open connections are closed. No reply status would be as
// safe: it takes BAD_REQUEST for a refusal by the bank, and does not compare versions in a status
// or a check. From a closed connection it concludes only that the outcome is unknown, and it shows
// the text of a refused Hello.

// errLegacyClient is what such a client is told.
var errLegacyClient = errors.New("the bank has added a cluster, which clients of raftbank 0.2 cannot follow: upgrade this client")

// SetPlacement gives the server its applied placement table, and the servers of a split that its
// cluster has planned. It dials all of them, and gives the table to clients that connect. It must be
// called after Serve, and before Send gets a reply that depends on the table.
func (s *Server) SetPlacement(table txn.Table, planned []shard.Server) {
	var logged []shard.Server
	for _, split := range table.Splits {
		logged = append(logged, split.Servers...)
	}
	if hasServer(planned, s.o.Server) { // only the parent decides whether the addresses are right
		logged, planned = append(logged, planned...), nil
	}
	s.peers.setLogged(logged, slices.DeleteFunc(slices.Clone(planned), func(p shard.Server) bool { return hasServer(logged, p.ID) }))
	s.table.Store(&table)
	if !s.hasSplit() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.clients {
		if c.legacy {
			c.fail(errLegacyClient)
		}
	}
}

// Reached reports whether this server has a link to another. If not, obstacle says why; it is ""
// if the other server just does not seem to be running.
func (s *Server) Reached(id shard.ServerID) (ok bool, obstacle string) {
	l := s.peers.link(id)
	if l == nil {
		return false, ""
	}
	failure, announced := l.failure.Load(), s.peers.announcedAddr(id)
	switch {
	case l.conn.Load() != nil:
		return true, ""
	case failure == nil:
		return false, ""
	case announced != "" && !slices.Contains(*l.addrs.Load(), announced):
		return false, fmt.Sprintf("running with the address %s, but not reachable at the planned one (%v). "+
			"Correct its configuration, or cancel the split and plan it with that address", announced, *failure)
	case errors.Is(*failure, syscall.ECONNREFUSED) && announced == "":
		return false, ""
	}
	return false, fmt.Sprintf("not reachable from server %s: %v", s.o.Server, *failure)
}

// PeerTable returns the newest table that a peer has shown in a handshake. It is not verified, and
// must not be changed.
func (s *Server) PeerTable() *txn.Table { return s.peerTable.Load() }

// notePeerTable also takes a table of the same version, whose signature may have a newer key.
func (s *Server) notePeerTable(t *txn.Table) {
	for {
		if old := s.peerTable.Load(); t.Version() < old.Version() || s.peerTable.CompareAndSwap(old, t) {
			return
		}
	}
}

func (s *Server) hasSplit() bool { return s.table.Load().Version() > shard.FirstVersion }

// admitVersion reports whether a client can use the bank as it is now.
func (s *Server) admitVersion(h *wire.Hello) bool {
	if !h.Legacy {
		return true
	}
	s.legacyHellos.Add(1)
	return !s.hasSplit()
}

// LegacyClients returns how many connected clients cannot follow a split.
func (s *Server) LegacyClients() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.clients {
		if c.legacy {
			n++
		}
	}
	return n
}

// LegacyHellos returns how many times such a client has connected, or has tried to.
func (s *Server) LegacyHellos() uint64 { return s.legacyHellos.Load() }

// ownAddr returns the address that this server announces to its peers. A founding server announces
// none: every configuration has it.
func (s *Server) ownAddr() string {
	if me, cluster, ok := s.o.Topology.Server(s.o.Server); ok && cluster.Parent != 0 {
		return me.Addr
	}
	return ""
}
