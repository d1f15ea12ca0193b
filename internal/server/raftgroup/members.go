package raftgroup

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

const (
	// aliveTicks is how long a member counts as alive after its last message: 2 s.
	aliveTicks = 40
	// maxDelayTicks is how long a message is assumed to be in transit at most: 250 ms. One that
	// arrives later than that after an event is taken to have been sent after the event.
	maxDelayTicks = 5
)

// members is the membership as of the last applied entry, and what this replica has heard from the
// members.
type members struct {
	*core
	current ledger.Members
	all     []uint64 // voters and learners
	// heard has the tick of each member's last raft message.
	heard map[uint64]uint64
	// answered has the tick of each member's last vote or response to an append or a heartbeat, and
	// leaderHeardAt that of the last append or heartbeat from any member. Unlike heard, they ignore
	// the pre-votes that a server keeps sending while it receives nothing.
	answered      map[uint64]uint64
	leaderHeardAt uint64
	// votingUntil is the tick until which pre-votes are ignored, after a request for a vote.
	votingUntil uint64
	// verified has the raft ids that have named the same founders in a probe reply. Their messages
	// are accepted even if they are not in current, because this replica may not have applied the
	// change that added them.
	verified map[uint64]bool
	// unknownAt is the tick at which probeUnknown last sent a message.
	unknownAt uint64
	// probed has the servers that probeUnknown has probed. A VerdictNotMember from one of them is
	// ignored: it shows only that the two belong to separately founded clusters.
	probed map[shard.ServerID]bool
	// emptied has the servers that have come back with an empty directory, and the tick of their
	// first probe. An entry is deleted when the server has data again or its membership changes.
	emptied map[shard.ServerID]uint64
	// backed has the tick at which each member last showed that its log is no newer than this
	// replica's (see noteBacking).
	backed map[uint64]uint64
	// lostLogged is set while the current loss of a majority has already been logged.
	lostLogged bool
}

func newMembers(c *core) *members {
	m := &members{
		core: c, heard: map[uint64]uint64{}, verified: map[uint64]bool{}, probed: map[shard.ServerID]bool{},
		emptied: map[shard.ServerID]uint64{}, backed: map[uint64]uint64{}, answered: map[uint64]uint64{},
	}
	now, ok := c.disk.state.Members()
	if !ok {
		now = ledger.Members{Voters: slices.Clone(c.options.Founders)}
	}
	m.set(now)
	return m
}

func (m *members) set(now ledger.Members) { m.current, m.all = now, now.All() }

func (m *members) confState() *raftpb.ConfState {
	return &raftpb.ConfState{Voters: slices.Clone(m.current.Voters), Learners: slices.Clone(m.current.Learners)}
}

// accepts reports whether the replica processes messages from id: a current member, or a replica
// that has named the same founders and has not been removed.
func (m *members) accepts(id uint64) bool {
	return m.current.Has(id) || m.verified[id] && !m.removed(id)
}

// removed reports whether a raft id has been removed from the cluster. It can never join again.
func (m *members) removed(id uint64) bool {
	return slices.Contains(m.current.Removed, id)
}

// of returns the raft id of a server's member, or 0 if it has none, and whether it is a voter.
func (m *members) of(s shard.ServerID) (id uint64, voter bool) {
	for _, id := range m.all {
		if ServerOf(id) == s {
			return id, slices.Contains(m.current.Voters, id)
		}
	}
	return 0, false
}

// alive reports whether a member is this replica, or has sent a message within aliveTicks.
func (m *members) alive(id uint64) bool {
	heard, ok := m.heard[id]
	return id == m.id || ok && m.now-heard <= aliveTicks
}

// HearsMajority reports whether a majority of the voters, including this server, has sent a message
// within the given number of ticks. A leader that is cut off notices it here long before it steps
// down.
func (g *Group) HearsMajority(ticks uint64) bool {
	return g.members.votersHeard(ticks) > len(g.members.current.Voters)/2
}

// votersHeard counts this server and the other voters that have sent a message within ticks.
func (m *members) votersHeard(ticks uint64) int { return m.votersWithin(m.heard, ticks) }

// votersWithin counts this server and the other voters whose tick in last is at most ticks ago.
func (m *members) votersWithin(last map[uint64]uint64, ticks uint64) (n int) {
	for _, id := range m.current.Voters {
		if at, ok := last[id]; id == m.id || ok && m.now-at <= ticks {
			n++
		}
	}
	return n
}

// noteContact records a message between a leader and a follower.
func (m *members) noteContact(msg *raftpb.Message) {
	switch msg.GetType() {
	case raftpb.MsgApp, raftpb.MsgHeartbeat:
		m.leaderHeardAt = m.now
	case raftpb.MsgAppResp, raftpb.MsgHeartbeatResp:
		m.answered[msg.GetFrom()] = m.now
	}
}

// others returns the servers of the other members. A server that is awaiting its SPLIT may not have
// applied the current membership of the parent or of its own cluster, so it gets all configured
// servers of both.
func (m *members) others() []shard.ServerID {
	var servers []shard.ServerID
	if m.awaitingSplit() {
		for _, s := range slices.Concat(m.options.Parent.Servers, m.options.Cluster.Servers) {
			if s.ID != m.options.Server {
				servers = append(servers, s.ID)
			}
		}
		return servers
	}
	for _, id := range m.all {
		if id != m.id {
			servers = append(servers, ServerOf(id))
		}
	}
	return servers
}

// broadcast sends a message to the other members, except for those on the other side of a split.
func (m *members) broadcast(msg wire.Message) {
	for _, s := range m.others() {
		if m.inCluster(s) {
			m.out.Send(s, msg)
		}
	}
}

// applyMembers applies a membership change to raft and to the state. If the change removes this
// replica, the process stops with ErrReplaced.
func (g *Group) applyMembers(e *raftpb.Entry) {
	var cc raftpb.ConfChange
	if err := proto.Unmarshal(e.GetData(), &cc); err != nil {
		g.out.Fail(fmt.Errorf("entry %d of %s is not a valid membership change: %w", e.GetIndex(), g.options.Cluster.Shard, err))
		return
	}
	cs := g.node.ApplyConfChange(&cc)
	m, id := g.members, cc.GetNodeId()
	now := ledger.Members{Voters: slices.Sorted(slices.Values(cs.GetVoters())), Learners: slices.Sorted(slices.Values(cs.GetLearners())),
		Removed: slices.Clone(m.current.Removed)}
	switch {
	case cc.GetType() != raftpb.ConfChangeRemoveNode:
	case slices.Equal(cc.GetContext(), forSplit):
		g.forgetLearner(id)
	case !slices.Contains(now.Removed, id):
		now.Removed = append(now.Removed, id)
	}
	m.set(now)
	delete(m.emptied, ServerOf(id))
	g.replacement.noteChangeApplied()
	g.disk.state.ChangeMembers(e.GetIndex(), e.GetTerm(), now)
	g.out.Event(LevelInfo, "membership changed", "index", e.GetIndex(), "change", cc.GetType().String(), "server", uint64(ServerOf(id)),
		"voters", len(now.Voters), "learners", len(now.Learners))
	if slices.Contains(now.Removed, g.id) {
		g.out.Fail(replacedError(g.options.Server))
	}
}
