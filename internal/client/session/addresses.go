package session

import "raftbank/internal/core/shard"

// SetAddresses replaces the configured addresses of servers, and returns the known servers that have
// moved. It does not touch connections.
func (e *Engine) SetAddresses(addresses shard.Addresses) (moved []shard.Server) {
	e.o.Topology = e.o.Topology.WithAddresses(addresses) // for splits that are adopted later
	for _, s := range e.topology.Servers() {
		if addr, ok := addresses[s.ID]; ok && addr != s.Addr {
			moved = append(moved, shard.Server{ID: s.ID, Addr: addr})
		}
	}
	if moved == nil {
		return nil
	}
	e.topology = e.topology.WithAddresses(addresses)
	for i, c := range e.clusters {
		c.route.SetAddresses(&e.topology.Clusters[i])
	}
	return moved
}
