package transport

import (
	"net"

	"raftbank/internal/core/ledger"
)

// OutdatedClients calls found for each connection of a client of release 0.5.0 or older. token is
// the name of its token, or "" in an open bank. found must not call the Server.
func (s *Server) OutdatedClients(found func(token, host string)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.clients {
		if c.level < ledger.LevelSafeguards {
			host, _, _ := net.SplitHostPort(c.Remote()) // a TCP address always has a port
			found(c.token, host)
		}
	}
}
