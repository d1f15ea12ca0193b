package shard

import (
	"cmp"
	"fmt"
	"slices"
)

// AddedServer is a server that was added later to a founding cluster, that is, to a cluster with
// which the bank was created.
type AddedServer struct {
	Shard ID
	Server
}

// IsAdded reports whether a server was added to the cluster after its founding.
func (c *Cluster) IsAdded(id ServerID) bool { return slices.Contains(c.Added, id) }

// AddedServers returns the added servers, cluster by cluster.
func (t *Topology) AddedServers() (added []AddedServer) {
	for _, c := range t.Clusters {
		for _, s := range c.Servers {
			if c.IsAdded(s.ID) {
				added = append(added, AddedServer{Shard: c.Shard, Server: s})
			}
		}
	}
	return added
}

// WithAdded returns a copy of t with more servers. It fails if a server's shard is not a founding
// cluster, or if Validate rejects the result.
func (t *Topology) WithAdded(added []AddedServer) (*Topology, error) {
	next := *t
	next.Clusters = slices.Clone(t.Clusters)
	for _, a := range added {
		c := next.Cluster(a.Shard)
		if c == nil || c.Parent != 0 {
			return nil, fmt.Errorf("cannot add server %s to %s: the bank was not founded with that cluster", a.ID, a.Shard)
		}
		c.Servers = append(slices.Clone(c.Servers), a.Server)
		slices.SortStableFunc(c.Servers, func(x, y Server) int { return cmp.Compare(x.ID, y.ID) })
		c.Added = append(slices.Clone(c.Added), a.ID)
		slices.Sort(c.Added)
	}
	if err := next.Validate(); err != nil {
		return nil, err
	}
	return &next, nil
}

// WithoutAdded returns a copy of t that lacks the added servers.
func (t *Topology) WithoutAdded() *Topology {
	earlier := *t
	earlier.Clusters = slices.Clone(t.Clusters)
	for i := range earlier.Clusters {
		c := &earlier.Clusters[i]
		c.Servers = slices.DeleteFunc(slices.Clone(c.Servers), func(s Server) bool { return c.IsAdded(s.ID) })
		c.Added = nil
	}
	return &earlier
}

// LastServer returns the highest number of a server.
func (t *Topology) LastServer() (last ServerID) {
	for _, s := range t.Servers() {
		last = max(last, s.ID)
	}
	return last
}
