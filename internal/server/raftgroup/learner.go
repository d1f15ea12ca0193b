package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// This file is the child's side of a split, and handover.go is the parent's. models/handover.pml
// checks both.
//
// The logs of parent and child are equal up to SPLIT. Until a server of the child has applied that
// entry, it is a learner and accepts entries from the leader of either cluster. It never stores an
// entry that follows a SPLIT which it has not applied. Its log is therefore always a valid log of
// the child too, and becoming a voter changes nothing on disk: after a crash, the replay reaches
// SPLIT again.

// childTicks is how long a learner ignores the parent after a message from the child: 1 s. The
// child's terms are higher, so a response to the parent would depose its leader. The time is
// limited so that the parent can replicate to the learner again if the child has gone silent.
const childTicks = 2 * ElectionTicks

// learner is the state of a server of a child that has not applied its SPLIT, or has just done so.
type learner struct {
	*core
	// fences are the unapplied SPLIT entries that were passed to raft. No entry may be appended
	// after a fence. A SPLIT can be overwritten or have no effect, so a fence lasts only until its
	// index is applied.
	fences []ledger.EntryID
	// restart is set when an applied SPLIT has replaced the membership. No further entry is applied
	// until Persisted has restarted raft.
	restart bool
	// childUntil is the tick until which the parent's raft messages are ignored. It is 0 until a
	// server of the child has been heard.
	childUntil uint64
	// splitAt is the index of this cluster's SPLIT, if this Group has applied it.
	splitAt uint64
	// campaigns is set while the child's first election is scheduled, for the tick campaignAt.
	campaignAt uint64
	campaigns  bool
	// verdict is the latest verdict of the parent's leader (see stepLearnerProbe), or 0.
	verdict wire.Verdict
	// newest is how far the log extends according to the leaders' messages. It is used only to
	// report progress.
	newest uint64
}

// beforeSplit reports whether a state still belongs to an ancestor of the shard own. parent is the
// cluster that own is split from, or nil for a founding cluster.
func beforeSplit(s State, own shard.ID, parent *shard.Cluster) bool {
	if parent == nil {
		return false
	}
	_, split := s.Origin()
	return !split || s.Shard() != own
}

// awaitingSplit reports whether this server belongs to a child and has not applied its SPLIT.
func (c *core) awaitingSplit() bool {
	return beforeSplit(c.disk.state, c.options.Cluster.Shard, c.options.Parent)
}

// inParent reports whether a server belongs to the cluster that this one was split from.
func (c *core) inParent(s shard.ServerID) bool {
	return c.options.Parent != nil && hasServer(c.options.Parent.Servers, s)
}

// shardOf returns the shard id that messages to and from a server carry.
func (c *core) shardOf(s shard.ServerID) shard.ID {
	if c.inParent(s) {
		return c.options.Parent.Shard
	}
	return c.options.Cluster.Shard
}

// newLearner restores the fence from the log. Only the last entry needs checking: a SPLIT with
// entries after it is committed, and the replay applies it before any message is processed.
func newLearner(c *core) *learner {
	l := &learner{core: c}
	if last := c.disk.lastIndex(); c.awaitingSplit() && last > c.disk.lastApplied().Index {
		if entries, err := c.disk.log.Entries(last, last+1, 0); err == nil && holdsSplit(entries[0]) {
			l.fences = append(l.fences, ledger.EntryID{Index: last, Term: entries[0].GetTerm()})
		}
	}
	return l
}

func holdsSplit(e *raftpb.Entry) bool {
	return e.GetType() == raftpb.EntryNormal && ledger.IsSplitEntry(e.GetData())
}

// admit reports whether a raft message may be stepped on a server of a child. It may truncate an
// append (see fence).
func (l *learner) admit(from shard.ServerID, m *raftpb.Message) bool {
	if l.options.Parent == nil {
		return true
	}
	preVote := m.GetType() == raftpb.MsgPreVote || m.GetType() == raftpb.MsgPreVoteResp
	if !l.inParent(from) && !preVote && m.GetTerm() >= l.Term() {
		l.childUntil = l.now + childTicks
	}
	switch {
	case !l.awaitingSplit():
		return true
	case l.inParent(from) && l.now < l.childUntil:
		return false
	case m.GetType() == raftpb.MsgApp:
		l.newest = max(l.newest, m.GetCommit())
		l.fence(m)
	case (preVote || m.GetType() == raftpb.MsgVote) && l.inParent(ServerOf(l.node.BasicStatus().Lead)):
		// Raft ignores vote requests while it has a leader, so forget the parent's. This cannot
		// fail on a follower.
		_ = l.node.ForgetLeader()
	}
	return true
}

// fence removes the entries that follow an unapplied SPLIT from an append, and records any SPLIT
// that the append contains as a new fence.
func (l *learner) fence(m *raftpb.Message) {
	applied := l.disk.lastApplied().Index
	l.fences = slices.DeleteFunc(l.fences, func(f ledger.EntryID) bool { return f.Index <= applied })
	for _, f := range l.fences {
		if m.GetIndex() > f.Index && m.GetTerm() == f.Term && l.disk.entryAt(f.Index) == f {
			// The append starts beyond the fence, so raft would reject it, which would delay the
			// commit index by a round trip. The sender wrote this SPLIT itself, so the append can
			// be rewritten to name it as the previous entry.
			m.Index, m.LogTerm = new(f.Index), new(f.Term)
		}
	}
	if slices.Contains(l.fences, ledger.EntryID{Index: m.GetIndex(), Term: m.GetLogTerm()}) {
		m.Entries = nil
	}
	for i, e := range m.GetEntries() {
		if e.GetIndex() > applied && holdsSplit(e) {
			if f := (ledger.EntryID{Index: e.GetIndex(), Term: e.GetTerm()}); !slices.Contains(l.fences, f) {
				l.fences = append(l.fences, f)
			}
			m.Entries = m.Entries[:i+1]
			return
		}
	}
}

// apply applies an entry on a server that is awaiting its SPLIT. It sets restart if the entry was
// the SPLIT that created this cluster or one of its ancestors.
func (l *learner) apply(e Entry, do func(Entry)) {
	do(e)
	origin, ok := l.disk.state.Origin()
	l.restart = ok && origin.Entry == ledger.EntryID{Index: e.Index, Term: e.Term}
}

// restartAfterSplit restarts raft with the membership that a SPLIT has set, and schedules the
// child's first election. The log stays as it is.
func (g *Group) restartAfterSplit() {
	l := g.learner
	l.restart = false
	// Append a mark block (see Output.Mark), so that SPLIT's commit index is not in the log's last
	// block, which a restart may discard. A server that has acknowledged entries after SPLIT must
	// never start as a learner again.
	g.out.Mark = true
	now, _ := g.disk.state.Members()
	g.members.set(now)
	g.out.Fail(g.startNode())
	if g.awaitingSplit() {
		return // that was an ancestor's SPLIT
	}
	l.splitAt, l.fences = g.disk.lastApplied().Index, nil
	g.states = newStateComparison() // from here on, the parent's hashes differ
	g.out.Event(LevelInfo, "split from the parent cluster", "parent", g.options.Parent.Shard.String(), "index", l.splitAt, EventKey, EventSplit)
	if rank := slices.Index(now.Voters, g.id); rank >= 0 {
		// The first voter campaigns at once. The others follow at intervals in case it is down, but
		// before raft's own timeout, which would start an election without a fresh term. If the log
		// continues after SPLIT, this is a replay, and the child may already have a leader.
		wait := min(ElectionTicks-1, 3+2*rank)
		switch {
		case len(now.Voters) == 1 || rank == 0 && g.disk.lastIndex() == l.splitAt:
			wait = 0
		case g.disk.lastIndex() > l.splitAt:
			wait = ElectionTicks - 1
		}
		l.campaigns, l.campaignAt = true, g.now+uint64(wait)
		l.campaign()
	}
}

// campaign starts the child's first election when it is due, unless another server of the child has
// just been heard. It uses a fresh term, because the directories may have been rolled back to
// before SPLIT (see term.go).
func (l *learner) campaign() {
	if !l.campaigns || l.now < l.campaignAt || l.alarm != "" {
		return
	}
	l.campaigns = false
	if l.now >= l.childUntil {
		l.AdoptTerm(freshTerm(l.Term(), l.options.Random))
		_ = l.node.Campaign() // if raft declines, its timeout starts the election
	}
}

// tickLearner reports this server's progress to the parent. It probes all the parent's servers, so
// that a new leader knows the progress at once.
func (g *Group) tickLearner() {
	g.learner.campaign()
	if g.now%probeEveryTicks != 0 || !g.awaitingSplit() || g.Replaying() {
		return
	}
	probe := g.probe()
	probe.Shard = g.options.Parent.Shard
	if g.learner.plannedForOther() != 0 {
		probe.Known = ledger.EntryID{} // so it never counts as caught up
	}
	for _, s := range g.options.Parent.Servers {
		g.out.Send(s.ID, probe)
	}
}

// plannedForOther returns the cluster to which the applied plan assigns this server if that differs
// from its configured cluster, and otherwise 0. Such a misconfigured server would apply SPLIT as
// the parent does, and end up with the parent's accounts.
func (l *learner) plannedForOther() shard.ID {
	h, _ := l.disk.state.Handover()
	if child := h.Plan.Split.Child; l.planned(l.options.Server) && child != l.options.Cluster.Shard {
		return child
	}
	return 0
}

// stepParentReply processes the parent's answer to a probe.
func (g *Group) stepParentReply(m *wire.ProbeReply) {
	if !g.awaitingSplit() || m.State != wire.ReplicaInitialised {
		return
	}
	l, sender := g.learner, RaftID(m.Server, m.Incarnation)
	if slices.Equal(m.Founding, g.options.Founders) {
		g.members.verified[sender] = true
		g.checkLeaderLacks(m)
	}
	if m.Lead != sender {
		return
	}
	if m.Verdict == wire.VerdictOK {
		l.newest = m.LastIndex
	}
	if m.Verdict == wire.VerdictForeign && l.verdict != m.Verdict {
		g.out.Event(LevelWarn, "this server "+l.unplannedText(), EventKey, EventUnplanned)
	}
	l.verdict = m.Verdict
}

// answerParent answers the raft messages that the parent's leader still sends after this server has
// applied SPLIT. The answer names a leader only once the child has committed an entry of its own:
// then a majority has applied SPLIT durably, and no longer needs the parent.
func (g *Group) answerParent(m *wire.Raft) {
	reply := g.probeReply(m.From)
	if !g.OwnTermApplied() {
		reply.Lead = raft.None
	}
	g.send(m.From, reply)
}

// CheckpointRules returns the constraints that a split puts on this server's checkpoints. If paused
// is set, no checkpoint may begin. If the last checkpoint is before the index due, a new one is
// needed.
//
// The parent begins no checkpoint during a handover, so that any of its servers can supply a
// learner with a checkpoint from before SPLIT and the log after it. The child takes one as soon as
// it has applied an entry of its own, because a Bootstrapper can learn the child's voters only from
// a checkpoint.
func (g *Group) CheckpointRules() (paused bool, due uint64) {
	h, _ := g.disk.state.Handover()
	splitAt := g.learner.splitAt
	return h.Stage == ledger.HandoverSplit || splitAt != 0 && splitAt == g.disk.lastApplied().Index, splitAt
}
