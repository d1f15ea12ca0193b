package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// peerMemory records what each peer has acknowledged to this replica. A directory that contains
// less than that was rolled back, and must not vote again. The record is kept only in memory.
type peerMemory struct {
	seen map[uint64]acknowledged // by raft id
	// refused has the peers whose directories were found to be rolled back, by raft id. Their
	// messages are dropped until they send a probe that passes the check.
	refused map[uint64]*refusedPeer
}

type refusedPeer struct {
	verdict *wire.ProbeReply
	sentAt  uint64 // tick at which the verdict was last sent
}

// acknowledged is a lower bound on what a peer's disk must contain.
type acknowledged struct {
	term  uint64 // the highest term that the peer has shown to be durable
	index uint64 // the highest acknowledged index that is also committed, so no leader can have removed it
}

func newPeerMemory() peerMemory {
	return peerMemory{seen: map[uint64]acknowledged{}, refused: map[uint64]*refusedPeer{}}
}

// note raises the lower bound for a peer.
func (p *peerMemory) note(id, term, index uint64) {
	a := p.seen[id]
	p.seen[id] = acknowledged{term: max(a.term, term), index: max(a.index, index)}
}

// rolledBack reports whether a probe shows less than its sender has acknowledged before.
func (p *peerMemory) rolledBack(id uint64, m *wire.Probe) bool {
	known := p.seen[id]
	older := m.State == wire.ReplicaInitialised && (m.Term < known.term || m.LastIndex < known.index)
	emptied := m.State == wire.ReplicaEmpty && known != acknowledged{}
	return older || emptied
}

// remember records what a raft message proves about its sender's disk. commit is this replica's
// commit index. Pre-votes prove nothing, because their term has not been written.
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
		// A leader sends no acknowledgements, so its commit index is used instead. It syncs what it
		// appends before it processes the next message, so it durably has every entry that it has
		// committed.
		index = m.GetCommit()
	}
	p.note(m.GetFrom(), m.GetTerm(), index)
}

// refuses reports whether a peer's directory was found to be rolled back. If so, it resends the
// verdict, at most once per tick. If the verdict was based on an outdated probe, the peer answers
// with a new one (see stepProbeReply).
func (g *Group) refuses(id uint64) bool {
	p := g.peers.refused[id]
	if p != nil && p.sentAt != g.now {
		p.sentAt = g.now
		g.send(id, p.verdict)
	}
	return p != nil
}

// probe returns a probe that describes this replica.
func (g *Group) probe() *wire.Probe {
	p := &wire.Probe{
		Shard: g.options.Cluster.Shard, Server: g.options.Server, Incarnation: g.options.Incarnation, State: wire.ReplicaInitialised,
		Term: g.Term(), LastIndex: g.disk.lastIndex(), Known: g.disk.lastApplied(), Founding: g.options.Founders,
	}
	if g.LogInDoubt() {
		p.LastIndex = unknownIndex
	}
	return p
}

// probeReply returns a reply for the peer with the given raft id. It describes this replica, and
// what that peer has acknowledged to it. The verdict is OK until the caller changes it.
func (g *Group) probeReply(about uint64) *wire.ProbeReply {
	known := g.peers.seen[about]
	return &wire.ProbeReply{
		Shard: g.options.Cluster.Shard, Server: g.options.Server, Incarnation: g.options.Incarnation, State: wire.ReplicaInitialised,
		Term: g.Term(), Lead: g.lead(), LastIndex: g.disk.lastIndex(), Members: g.members.all, Founding: g.options.Founders,
		About: about, Verdict: wire.VerdictOK, RememberedTerm: known.term, RememberedIndex: known.index,
	}
}

// probeUnknown reacts to a message from a raft id that is not accepted, or to one for another
// incarnation. A removed member gets VerdictReplaced. Any other sender gets a probe, because it may
// know of a membership change that this replica has not applied. At most one such message is sent
// per tick.
func (g *Group) probeUnknown(id uint64) {
	m := g.members
	if m.unknownAt == g.now {
		return
	}
	m.unknownAt = g.now
	if m.removed(id) {
		reply := g.probeReply(id)
		reply.Verdict = wire.VerdictReplaced
		g.send(id, reply)
		return
	}
	m.probed[ServerOf(id)] = true
	g.send(id, g.probe())
}

// stepProbe answers a probe with this replica's state and its verdict on the sender.
func (g *Group) stepProbe(from shard.ServerID, m *wire.Probe) {
	if m.Server == from && m.Shard == g.options.Cluster.Shard && !g.inCluster(from) {
		g.stepLearnerProbe(m)
		return
	}
	asker := RaftID(m.Server, m.Incarnation)
	reply := g.probeReply(asker)
	// A server in doubt may lack entries up to its doubted term, which is no evidence of loss.
	if m.Known.Term > g.doubt.term && g.disk.lacks(m.Known) {
		reply.Lacks = m.Known
	}
	if m.Server == from {
		delete(g.peers.refused, asker) // only the server itself can have its verdict reviewed
		if m.Shard == g.options.Cluster.Shard && !g.awaitingSplit() {
			g.members.noteEmptied(m)
			reply.Lost = g.members.lost()
		}
	}
	reply.Verdict = g.verdictOn(from, asker, m)
	if reply.Verdict == wire.VerdictRolledBack {
		g.peers.refused[asker] = &refusedPeer{verdict: reply, sentAt: g.now}
		g.out.Event(LevelError, "peer's directory was rolled back: its messages are refused", "server", uint64(from),
			"term", Elections(m.Term), "remembered_term", Elections(reply.RememberedTerm), "last_index", m.LastIndex, "remembered_index", reply.RememberedIndex)
	}
	awaitsElection := reply.Lead == raft.None && g.alarm == "" && !g.awaitingSplit()
	if reply.Verdict == wire.VerdictOK && m.Term > reply.Term && awaitsElection {
		g.AdoptTerm(m.Term) // saves the next election a round
	}
	g.out.Send(from, reply)
}

// verdictOn decides whether the sender of a probe may take part. It also registers a sender that is
// waiting to replace an earlier incarnation.
func (g *Group) verdictOn(from shard.ServerID, asker uint64, m *wire.Probe) wire.Verdict {
	switch {
	case m.Shard != g.options.Cluster.Shard || m.Server != from:
		return wire.VerdictForeign
	case g.members.removed(asker):
		invariant.Sometimes("replica: refused a member that was removed")
		return wire.VerdictReplaced
	case m.State == wire.ReplicaJoining:
		g.replacement.noteJoiner(from, asker)
	case m.State == wire.ReplicaInitialised && !slices.Equal(m.Founding, g.options.Founders),
		m.State == wire.ReplicaEmpty && !g.members.accepts(asker):
		if !g.awaitingSplit() { // before the split, the parent decides who takes part
			return wire.VerdictNotMember
		}
	case g.peers.rolledBack(asker, m):
		return wire.VerdictRolledBack
	}
	return wire.VerdictOK
}

// stepProbeReply processes a reply that arrives while the Group is running. It may be a late answer
// to the Bootstrapper, an answer to probeUnknown, a repeated verdict, or a message from the other
// side of a split. A valid verdict against this replica stops the process.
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
		g.members.verified[RaftID(m.Server, m.Incarnation)] = true
	}
	g.checkLeaderLacks(m)
	if m.Verdict == wire.VerdictNotMember && g.members.probed[from] {
		return // the sender belongs to a separately founded cluster, and must not stop this one
	}
	self := g.probe()
	if err := verdictError(self, m); err != nil {
		g.out.Fail(err)
		return
	}
	if m.Verdict == wire.VerdictRolledBack {
		// The verdict was based on an outdated probe, so send a current one.
		g.out.Send(from, self)
	}
}
