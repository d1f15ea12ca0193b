package transport

import (
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/support/platform"
)

// SetPlacement gives the server its applied placement table, and the servers of a split that its
// cluster has planned. The server dials all servers of both, and sends the table in later
// handshakes. SetPlacement must be called after Serve, and before any reply that depends on the
// table is passed to Send.
func (s *Server) SetPlacement(table txn.Table, planned []shard.Server) {
	var logged []shard.Server
	for _, split := range table.Splits {
		logged = append(logged, split.Servers...)
	}
	if hasServer(planned, s.o.Server) { // this server is in the child; only the parent verifies the planned addresses
		logged, planned = append(logged, planned...), nil
	}
	s.peers.setLogged(logged, slices.DeleteFunc(slices.Clone(planned), func(p shard.Server) bool { return hasServer(logged, p.ID) }))
	s.table.Store(&table)
}

// Reached reports whether this server's link to another is connected. If not, obstacle explains
// why, or is "" if the other server merely appears not to be running.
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
	case platform.IsConnRefused(*failure) && announced == "":
		return false, ""
	}
	return false, fmt.Sprintf("not reachable from server %s: %v", s.o.Server, *failure)
}

// PeerTable returns the newest placement table that a peer has sent in a handshake. Its signature
// has not been verified, and the caller must not modify it.
func (s *Server) PeerTable() *txn.Table { return s.peerTable.Load() }

// notePeerTable stores t unless it is older than the stored table. A table of the same version
// replaces the stored one, because it may be signed with a newer key.
func (s *Server) notePeerTable(t *txn.Table) {
	for {
		if old := s.peerTable.Load(); t.Version() < old.Version() || s.peerTable.CompareAndSwap(old, t) {
			return
		}
	}
}

// ownAddr returns the address that this server announces to its peers. It returns "" for a server
// of one of the bank's original clusters, because every configuration lists those.
func (s *Server) ownAddr() string {
	if me, cluster, ok := s.o.Topology.Server(s.o.Server); ok && cluster.Parent != 0 {
		return me.Addr
	}
	return ""
}
