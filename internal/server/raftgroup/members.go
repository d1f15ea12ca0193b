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
	// aliveTicks after its last message a member counts as alive: 2 s.
	aliveTicks = 40
	// onTheWayTicks is how long a message of a member that has died may still be on its way: 250 ms.
	onTheWayTicks = 5
)

// members is who takes part in the group, as of the last applied entry, and what was heard of them.
type members struct {
	*core
	current ledger.Members
	all     []uint64 // voters and learners
	// heard is the tick of a member's last raft message.
	heard map[uint64]uint64
	// met are raft ids that this replica does not know as members, and that have shown that they are of this group: it
	// may be behind.
	met   map[uint64]bool
	metAt uint64
	// asked are servers whose raft id this replica did not know and asked about: their verdict on it is not asked for.
	questioned map[shard.ServerID]bool
	// emptied has for servers that came without their data the tick at which they did.
	emptied map[shard.ServerID]uint64
	// backed is the tick at which a member last showed that its log is no newer than this replica's.
	backed map[uint64]uint64
	// lostLogged says that the current loss of a majority has been logged.
	lostLogged bool
}

func newMembers(c *core) *members {
	m := &members{
		core: c, heard: map[uint64]uint64{}, met: map[uint64]bool{}, questioned: map[shard.ServerID]bool{},
		emptied: map[shard.ServerID]uint64{}, backed: map[uint64]uint64{},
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

// takes reports whether messages of a raft id are taken.
func (m *members) takes(id uint64) bool { return m.current.Has(id) || m.met[id] && !m.gone(id) }

// gone reports whether a raft id was a member and is none any more. It never becomes one again.
func (m *members) gone(id uint64) bool {
	return slices.Contains(m.current.Removed, id)
}

// of returns the raft id of a server's member, 0 if there is none.
func (m *members) of(s shard.ServerID) (id uint64, voter bool) {
	for _, id := range m.all {
		if ServerOf(id) == s {
			return id, slices.Contains(m.current.Voters, id)
		}
	}
	return 0, false
}

// alive reports whether a member was heard of in the last 2 s.
func (m *members) alive(id uint64) bool {
	heard, ok := m.heard[id]
	return id == m.id || ok && m.now-heard <= aliveTicks
}

// HearsMajority reports whether a majority of the voters, including this server, has sent a
// message within some ticks. A leader that is cut off notices it here long before it steps down.
func (g *Group) HearsMajority(ticks uint64) bool {
	voters := g.members.current.Voters
	heard := 0
	for _, id := range voters {
		if at, ok := g.members.heard[id]; id == g.id || ok && g.now-at <= ticks {
			heard++
		}
	}
	return heard > len(voters)/2
}

// others returns the servers of the other members. A server that is following may not have applied
// the present membership of the parent or of its own cluster, so it gets all servers of both.
func (m *members) others() []shard.ServerID {
	var servers []shard.ServerID
	if m.following() {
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

// tell sends a message to the other members that belong to this cluster.
func (m *members) tell(msg wire.Message) {
	for _, s := range m.others() {
		if m.has(s) {
			m.out.Send(s, msg)
		}
	}
}

// applyMembers applies an entry that changes the membership.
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
		g.forget(id)
	case !slices.Contains(now.Removed, id):
		now.Removed = append(now.Removed, id)
	}
	m.set(now)
	delete(m.emptied, ServerOf(id))
	g.replacement.changed()
	g.disk.state.ChangeMembers(e.GetIndex(), e.GetTerm(), now)
	g.out.Event(LevelInfo, "membership changed", "index", e.GetIndex(), "change", cc.GetType().String(), "server", uint64(ServerOf(id)),
		"voters", len(now.Voters), "learners", len(now.Learners))
	if slices.Contains(now.Removed, g.id) {
		g.out.Fail(replacedError(g.options.Server))
	}
}
