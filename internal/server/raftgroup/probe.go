package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// peerMemory is what this process remembers that others have acknowledged. A directory that holds
// less than its replica once acknowledged was rolled back and must not vote again.
type peerMemory struct {
	seen map[uint64]acknowledged
	// out holds the verdict on raft ids judged rolled back, until a probe shows otherwise.
	out map[uint64]*refusedPeer
}

type refusedPeer struct {
	verdict *wire.ProbeReply
	toldAt  uint64 // tick
}

// acknowledged is the most that a replica ever stated to this one.
type acknowledged struct {
	term  uint64 // of a message that it sent after writing
	index uint64 // acknowledged and committed: no later leader can have removed it
}

func newPeerMemory() peerMemory {
	return peerMemory{seen: map[uint64]acknowledged{}, out: map[uint64]*refusedPeer{}}
}

// note notes what a replica has stated.
func (p *peerMemory) note(id, term, index uint64) {
	a := p.seen[id]
	p.seen[id] = acknowledged{term: max(a.term, term), index: max(a.index, index)}
}

// rolledBack reports whether a directory holds less than its replica has acknowledged.
func (p *peerMemory) rolledBack(id uint64, m *wire.Probe) bool {
	known := p.seen[id]
	less := m.State == wire.ReplicaInitialised && (m.Term < known.term || m.LastIndex < known.index) ||
		m.State == wire.ReplicaEmpty && known != acknowledged{}
	return less
}

// remember notes what a raft message proves about its sender's disk. Pre-votes prove nothing: they
// carry a term that is not written.
func (p *peerMemory) remember(m *raftpb.Message, commit uint64) {
	index := uint64(0)
	switch m.GetType() {
	case raftpb.MsgPreVote, raftpb.MsgPreVoteResp:
		return
	case raftpb.MsgAppResp:
		if !m.GetReject() {
			index = min(m.GetIndex(), commit)
		}
	case raftpb.MsgApp, raftpb.MsgHeartbeat:
		// A leader writes and syncs what it appends before it takes the next message, so it holds durably whatever
		// its followers have let it commit: its own acknowledgement goes to nobody else.
		index = m.GetCommit()
	}
	p.note(m.GetFrom(), m.GetTerm(), index)
}

// refuses reports whether a peer's directory was rolled back, and tells it so once a
// tick. A peer that was judged by a probe of long ago answers with a new one.
func (g *Group) refuses(id uint64) bool {
	p := g.peers.out[id]
	if p != nil && p.toldAt != g.now {
		p.toldAt = g.now
		g.send(id, p.verdict)
	}
	return p != nil
}

// probe is what this replica says of itself.
func (g *Group) probe() *wire.Probe {
	p := &wire.Probe{
		Shard: g.options.Cluster.Shard, Server: g.options.Server, Incarnation: g.options.Incarnation, State: wire.ReplicaInitialised,
		Term: g.Term(), LastIndex: g.disk.last(), Known: g.disk.known(), Founding: g.options.Founders,
	}
	if g.InDoubt() {
		p.LastIndex = unknownIndex
	}
	return p
}

// answer is what this replica tells another one about itself and about that one.
func (g *Group) answer(about uint64) *wire.ProbeReply {
	known := g.peers.seen[about]
	return &wire.ProbeReply{
		Shard: g.options.Cluster.Shard, Server: g.options.Server, Incarnation: g.options.Incarnation, State: wire.ReplicaInitialised,
		Term: g.Term(), Lead: g.lead(), LastIndex: g.disk.last(), Members: g.members.all, Founding: g.options.Founders,
		About: about, Verdict: wire.VerdictOK, RememberedTerm: known.term, RememberedIndex: known.index,
	}
}

// meet asks a sender whom this replica does not know what it is, or tells it that it was removed; once a tick.
func (g *Group) meet(id uint64) {
	m := g.members
	if m.metAt == g.now {
		return
	}
	m.metAt = g.now
	if m.gone(id) {
		reply := g.answer(id)
		reply.Verdict = wire.VerdictReplaced
		g.send(id, reply)
		return
	}
	m.questioned[ServerOf(id)] = true
	g.send(id, g.probe())
}

// stepProbe tells a starting replica what this one is and what it makes of the asker.
func (g *Group) stepProbe(from shard.ServerID, m *wire.Probe) {
	if m.Server == from && m.Shard == g.options.Cluster.Shard && !g.has(from) {
		g.stepLearnerProbe(m)
		return
	}
	asker := RaftID(m.Server, m.Incarnation)
	reply := g.answer(asker)
	if m.Known.Term > g.doubt.term && g.disk.lacks(m.Known) {
		reply.Lacks = m.Known
	}
	if m.Server == from {
		delete(g.peers.out, asker) // a server speaks for itself alone
		if m.Shard == g.options.Cluster.Shard && !g.following() {
			g.members.noteEmptied(m)
			reply.Lost = g.members.lost()
		}
	}
	reply.Verdict = g.verdictOn(from, asker, m)
	if reply.Verdict == wire.VerdictRolledBack {
		g.peers.out[asker] = &refusedPeer{verdict: reply, toldAt: g.now}
		g.out.Event(LevelError, "peer's directory was rolled back: its messages are refused", "server", uint64(from),
			"term", Elections(m.Term), "remembered_term", Elections(reply.RememberedTerm), "last_index", m.LastIndex, "remembered_index", reply.RememberedIndex)
	}
	if reply.Verdict == wire.VerdictOK && m.Term > reply.Term && reply.Lead == raft.None && g.alarm == "" && !g.following() {
		g.Adopt(m.Term) // else the next election would take one round more
	}
	g.out.Send(from, reply)
}

// verdictOn says what this replica makes of a server that starts.
func (g *Group) verdictOn(from shard.ServerID, asker uint64, m *wire.Probe) wire.Verdict {
	switch {
	case m.Shard != g.options.Cluster.Shard || m.Server != from:
		return wire.VerdictForeign
	case g.members.gone(asker):
		invariant.Sometimes("replica: refused a member that was removed")
		return wire.VerdictReplaced
	case m.State == wire.ReplicaJoining:
		g.replacement.joins(from, asker)
	case m.State == wire.ReplicaInitialised && !slices.Equal(m.Founding, g.options.Founders),
		m.State == wire.ReplicaEmpty && !g.members.takes(asker):
		if !g.following() { // before the split, the parent decides who takes part
			return wire.VerdictStranger
		}
	case g.peers.rolledBack(asker, m):
		return wire.VerdictRolledBack
	}
	return wire.VerdictOK
}

// stepProbeReply takes a late verdict: this replica has started before a peer could answer.
func (g *Group) stepProbeReply(from shard.ServerID, m *wire.ProbeReply) {
	switch {
	case m.Server != from || m.About != g.id:
		return
	case m.Shard != g.shardOf(from):
		g.handover.stepChildReply(m)
		return
	case g.inParent(from):
		g.stepParentReply(m)
		return
	}
	if m.State == wire.ReplicaInitialised && slices.Equal(m.Founding, g.options.Founders) {
		g.members.met[RaftID(m.Server, m.Incarnation)] = true
	}
	g.toldLacking(m)
	if m.Verdict == wire.VerdictStranger && g.members.questioned[from] {
		return // two groups have met; this one goes on
	}
	self := g.probe()
	if err := verdictError(self, m); err != nil {
		g.out.Fail(err)
		return
	}
	if m.Verdict == wire.VerdictRolledBack {
		// The verdict is about an old probe: show what this directory holds now.
		g.out.Send(from, self)
	}
}
