package raftgroup

import (
	"slices"

	"raftbank/internal/core/shard"
)

// An added server is one that enlarges an existing cluster. It joins like a replacement whose old
// member is already removed (replace.go). Until it votes, it is pending and counts towards no
// majority.
//
// Raft adds one voter at a time, so a cluster that grows from one server passes through a size of
// two, at which it stops if either fails. To keep that period short, added servers are promoted in
// pairs: the first waits until a second has caught up, and the leader then promotes the second
// without waiting for the operator's next request.

// Pending returns the added servers that do not vote, as of the last applied entry.
func (g *Group) Pending() (servers []int) {
	for _, s := range g.options.Cluster.Added {
		if g.members.pending(s) {
			servers = append(servers, int(s))
		}
	}
	return servers
}

func (m *members) pending(s shard.ServerID) bool {
	if !m.options.Cluster.IsAdded(s) {
		return false
	}
	_, voter := m.of(s)
	return !voter
}

func (m *members) evenVoters() bool { return len(m.current.Voters)%2 == 0 }

// ready reports whether a learner has caught up and is running right now.
func (r *replacement) ready(id uint64) bool {
	s := ServerOf(id)
	return r.inCluster(s) && r.joinerOf(s) == 0 && r.caughtUp(id) && r.now-r.members.heard[id] <= maxDelayTicks
}

// awaitsPair reports whether a learner is an added server that must not be promoted yet.
func (r *replacement) awaitsPair(id uint64) bool {
	if !r.members.pending(ServerOf(id)) || r.members.evenVoters() {
		return false
	}
	partner := func(other uint64) bool { return other != id && r.ready(other) }
	return !r.ready(id) || !slices.ContainsFunc(r.members.current.Learners, partner)
}

// completePair promotes the second server of a pair.
func (r *replacement) completePair() {
	if !r.members.evenVoters() || !r.IsLeader() || !r.OwnTermApplied() {
		return
	}
	for _, id := range r.members.current.Learners {
		if r.members.pending(ServerOf(id)) && r.ready(id) {
			r.promote(id)
			return
		}
	}
}

// addedBeingReplaced returns an added server whose member was removed, and that can be promoted
// again without a partner. It returns 0 if there is none.
func (m *members) addedBeingReplaced() shard.ServerID {
	for _, id := range m.current.Removed {
		if m.evenVoters() && m.pending(ServerOf(id)) {
			return ServerOf(id)
		}
	}
	return 0
}
