package shard

import (
	"maps"
	"slices"
)

// Addresses maps servers to their host:port. A map must not be modified once it has been shared.
type Addresses map[ServerID]string

// Addresses returns the address of every server.
func (t *Topology) Addresses() Addresses {
	all := Addresses{}
	for _, s := range t.Servers() {
		all[s.ID] = s.Addr
	}
	return all
}

// With returns the union of a and newer. For a server that is in both, newer takes precedence.
func (a Addresses) With(newer Addresses) Addresses {
	all := Addresses{}
	maps.Copy(all, a)
	maps.Copy(all, newer)
	return all
}

// Apply returns a copy of servers, with the addresses replaced for those that are in a.
func (a Addresses) Apply(servers []Server) []Server {
	servers = slices.Clone(servers)
	for i, s := range servers {
		if addr, ok := a[s.ID]; ok {
			servers[i].Addr = addr
		}
	}
	return servers
}

// WithAddresses returns a copy of t, with the addresses replaced for the servers that are in a.
func (t *Topology) WithAddresses(a Addresses) *Topology {
	next := *t
	next.Clusters = slices.Clone(t.Clusters)
	for i := range next.Clusters {
		next.Clusters[i].Servers = a.Apply(next.Clusters[i].Servers)
	}
	return &next
}
