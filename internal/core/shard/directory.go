package shard

import (
	"maps"
	"slices"
)

// Directory says which servers store each shard, and where they listen. Accounts are in the Map
// instead. A Directory is immutable, and the zero Directory is empty.
type Directory struct {
	servers map[ID][]Server
	shardOf map[ServerID]ID
}

// Directory returns the servers of a valid topology, as they are configured now.
func (t *Topology) Directory() Directory {
	d := Directory{servers: map[ID][]Server{}, shardOf: map[ServerID]ID{}}
	for _, c := range t.Clusters {
		d.servers[c.Shard] = slices.Clone(c.Servers)
		for _, s := range c.Servers {
			d.shardOf[s.ID] = c.Shard
		}
	}
	return d
}

// Shards returns all shards in ascending order.
func (d Directory) Shards() []ID { return slices.Sorted(maps.Keys(d.servers)) }

// Servers returns the servers of a shard, or nil if there is no such shard. The caller must not
// change them.
func (d Directory) Servers(id ID) []Server { return d.servers[id] }

// ShardOf returns the shard that a server stores, and whether there is such a server.
func (d Directory) ShardOf(server ServerID) (ID, bool) {
	id, ok := d.shardOf[server]
	return id, ok
}

// Addr returns the address of a server, or "" if there is no such server.
func (d Directory) Addr(server ServerID) string {
	for _, s := range d.servers[d.shardOf[server]] {
		if s.ID == server {
			return s.Addr
		}
	}
	return ""
}
