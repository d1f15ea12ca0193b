package shard

import (
	"maps"
	"slices"
)

// Addresses says where servers listen, as host:port. A map that has been handed on is never changed.
type Addresses map[ServerID]string

// Addresses returns the address of every server.
func (t *Topology) Addresses() Addresses {
	all := Addresses{}
	for _, s := range t.Servers() {
		all[s.ID] = s.Addr
	}
	return all
}

// With returns the addresses of a, with those of newer added or in their place.
func (a Addresses) With(newer Addresses) Addresses {
	all := Addresses{}
	maps.Copy(all, a)
	maps.Copy(all, newer)
	return all
}

// Apply returns a copy of servers in which those that a lists have their address from a.
func (a Addresses) Apply(servers []Server) []Server {
	servers = slices.Clone(servers)
	for i, s := range servers {
		if addr, ok := a[s.ID]; ok {
			servers[i].Addr = addr
		}
	}
	return servers
}

// WithAddresses returns a copy of t in which the servers that a lists have their address from a.
func (t *Topology) WithAddresses(a Addresses) *Topology {
	next := *t
	next.Clusters = slices.Clone(t.Clusters)
	for i := range next.Clusters {
		next.Clusters[i].Servers = a.Apply(next.Clusters[i].Servers)
	}
	return &next
}
