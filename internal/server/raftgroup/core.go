package raftgroup

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// State is the applied state, as far as consensus needs it.
type State interface {
	// Applied returns the last applied entry.
	Applied() (index, term uint64)
	// TermAt returns the term of an applied entry; ok is false if it is forgotten.
	TermAt(index uint64) (term uint64, ok bool)
	// Members returns who takes part, if that has changed since the founding.
	Members() (ledger.Members, bool)
	// ChangeMembers and Skip apply the entries that consensus makes for itself.
	ChangeMembers(index, term uint64, m ledger.Members)
	Skip(index, term uint64)
	// Hashes returns hashes of the state at some indexes, oldest first.
	Hashes() []ledger.HashPoint
	// Shard returns whose state it is: on a new server of a split, an ancestor's until SPLIT.
	Shard() shard.ID
	// Table returns the logged placement table.
	Table() shard.Map
	// Handover returns the plan to split this shard, and Origin the split that made it.
	Handover() (ledger.Handover, bool)
	Origin() (ledger.Origin, bool)
}

// core is what all parts of a Group share: who this replica is, what it has on disk, its clock, raft, and what is to leave.
type core struct {
	options Options
	disk    evidence
	id      uint64 // of raft
	node    *raft.RawNode
	now     uint64 // ticks
	out     *Output
	// alarm is why this replica has stopped serving, "" if it has not; never cleared.
	alarm string
	// Counters are shown by status, under their names; monotonic since the start of the process.
	Counters map[string]uint64
	// commits are the commit indexes at the ticks of the last second, the newest first.
	commits [reportTicks]uint64
	// ballot is the term and vote on disk.
	ballot ballot
	// ledTerm is the last term that this Group has led; 0: none.
	ledTerm uint64
}

type ballot struct{ term, vote uint64 }

func ballotOf(hs *raftpb.HardState) ballot { return ballot{hs.GetTerm(), hs.GetVote()} }

// evidence is what a replica has on disk: its log, and the applied state, which knows the terms of what the log has cut.
type evidence struct {
	log   raft.Storage
	state State
}

// Lacks reports whether an entry is surely not on this replica's disk.
func (c *core) Lacks(e ledger.EntryID) bool { return c.disk.lacks(e) }

// last returns the index at which the log ends.
func (h evidence) last() uint64 {
	last, err := h.log.LastIndex()
	invariant.Check(err == nil, "an open log knows its end")
	return last
}

// lacks reports whether an entry is surely not there: the log ends before it, or has another one in its place.
func (h evidence) lacks(e ledger.EntryID) bool {
	if e.Index == 0 {
		return false
	}
	if term, ok := h.state.TermAt(e.Index); ok {
		return term != e.Term
	}
	if e.Index > h.last() {
		return true
	}
	term, err := h.log.Term(e.Index)
	return err == nil && term != e.Term
}

// entryAt names the entry at an index; the zero value: its term is forgotten.
func (h evidence) entryAt(index uint64) ledger.EntryID {
	term, ok := h.state.TermAt(index)
	if !ok {
		var err error
		if term, err = h.log.Term(index); err != nil || term == 0 {
			return ledger.EntryID{}
		}
	}
	return ledger.EntryID{Index: index, Term: term}
}

// known returns the newest entry that this replica knows as committed.
func (h evidence) known() ledger.EntryID {
	index, term := h.state.Applied()
	return ledger.EntryID{Index: index, Term: term}
}

// send sends a message to a member.
func (c *core) send(id uint64, m wire.Message) { c.out.Send(ServerOf(id), m) }

// ID returns this replica's raft id.
func (c *core) ID() uint64 { return c.id }

// Now returns the tick.
func (c *core) Now() uint64 { return c.now }

// Alarm returns why this replica serves nothing, "" if it does.
func (c *core) Alarm() string { return c.alarm }

// IsLeader reports whether this replica believes to lead its shard. With an alarm it leads nobody.
func (c *core) IsLeader() bool {
	return c.alarm == "" && c.node.BasicStatus().RaftState == raft.StateLeader
}

// Leader returns the server that this replica believes to lead its cluster, 0 if none.
func (c *core) Leader() shard.ServerID { return ServerOf(c.lead()) }

// lead returns the leader's raft id. The parent's leader, which a learner follows, does not count.
func (c *core) lead() uint64 {
	if lead := c.node.BasicStatus().Lead; !c.inParent(ServerOf(lead)) {
		return lead
	}
	return raft.None
}

// Term returns the raft term.
func (c *core) Term() uint64 { return c.node.BasicStatus().GetTerm() }

// OwnTermApplied reports whether this leader has applied an entry of its own term. Before that its commit
// index may be older than what an earlier leader has acknowledged. The library waits for it, but
// not in a group of one: there the commit index of the last write counts, and that write is not synced.
func (c *core) OwnTermApplied() bool { return c.disk.known().Term == c.Term() }

func (c *core) commit() uint64 { return c.node.BasicStatus().GetCommit() }

// progress returns how far a leader believes a member to be.
func (c *core) progress(id uint64) (pr tracker.Progress) {
	c.node.WithProgress(func(member uint64, _ raft.ProgressType, p tracker.Progress) {
		if member == id {
			pr = p
		}
	})
	return pr
}

// Adopt lets raft follow a term that somebody else has told. A leader of an earlier one steps down.
func (c *core) Adopt(term uint64) {
	// A response of an unknown member would be refused; this one is local, and says nothing but its term.
	_ = c.node.Step(&raftpb.Message{Type: raftpb.MsgAppResp.Enum(), From: new(raft.LocalAppendThread), To: &c.id, Term: &term})
}

// has reports whether a server belongs to the cluster.
func (c *core) has(s shard.ServerID) bool { return hasServer(c.options.Cluster.Servers, s) }

func hasServer(servers []shard.Server, s shard.ServerID) bool {
	return slices.ContainsFunc(servers, func(other shard.Server) bool { return other.ID == s })
}

// firstVoters returns the raft ids with which a cluster began. Those of a child come from its SPLIT,
// unless it was restored from a backup: its founders are otherwise those of the log that it continues.
func firstVoters(s State, founders []uint64) []uint64 {
	if origin, _ := s.Origin(); len(origin.Voters) > 0 {
		return origin.Voters
	}
	return founders
}
