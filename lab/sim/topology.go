package sim

import (
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// This file looks up servers and shards in a bank that splits may have changed. Every request
// carries the version of the placement table by which it was routed, so that a shard with another
// version can answer WRONG_SHARD (docs/internals/protocol/splits.md).

// addServer adds a server that has not started yet. config is its configuration file.
func (w *world) addServer(id shard.ServerID, of shard.ID, config *shard.Topology) *server {
	s := newServer(w, id, of, config)
	w.servers, w.groups[of] = append(w.servers, s), append(w.groups[of], s)
	return s
}

// server returns the server with an id. Servers are numbered from 1 without gaps.
func (w *world) server(id shard.ServerID) *server { return w.servers[id-1] }

// serversOf returns the servers of a shard, even if the shard is only planned so far.
func (w *world) serversOf(id shard.ID) []*server { return w.groups[id] }

// minority returns how many servers a shard can lose and still have a majority.
func (w *world) minority(id shard.ID) int { return (len(w.serversOf(id)) - 1) / 2 }

// home returns the shard that stores an account now, or 0.
func (w *world) home(a shard.Account) shard.ID {
	id, _ := w.table.Shard(a)
	return id
}

// ancestor returns the shard that stored the accounts of shard id at version v of the placement
// table. That is id itself if it existed then.
func (w *world) ancestor(id shard.ID, v shard.Version) shard.ID {
	if s, since, ok := w.table.Origin(id); ok && since > v {
		return w.ancestor(s.Parent, v)
	}
	return id
}

// withAccounts returns the clusters that have founding accounts. A split's child may have none.
func withAccounts(t *shard.Topology) []shard.Cluster {
	return slices.DeleteFunc(slices.Clone(t.Clusters), func(c shard.Cluster) bool { return c.Range.Len() == 0 })
}

// header returns a header for a request that bypasses the clients. The header normally has the
// shard's version of the placement table. With splits, it sometimes has a random version, which may
// not exist yet.
func (w *world) header(request uint64, id shard.ID) wire.Header {
	h := wire.Header{Request: request, Shard: id, Placement: w.check.truthFollowedBy(w.serversOf(id)[0]).version()}
	if rng := w.growing.rng; w.o.Splits && rng.chance(0.15) {
		h.Placement = shard.Version(rng.between(1, int64(w.table.Version())+1))
	}
	return h
}
