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

// State is the part of the applied state machine that this package needs.
type State interface {
	// Applied returns the last applied entry.
	Applied() (index, term uint64)
	// TimeNs returns the latest time of an applied entry, in Unix nanoseconds.
	TimeNs() int64
	// TermAt returns the term of an applied entry. ok is false if the state does not know it.
	TermAt(index uint64) (term uint64, ok bool)
	// Members returns the membership, or false if it has not changed since the founding.
	Members() (ledger.Members, bool)
	// ChangeMembers applies a membership change, and Skip applies an empty entry.
	ChangeMembers(index, term uint64, m ledger.Members)
	Skip(index, term uint64)
	// Hashes returns hashes of the state at some recent indexes, oldest first.
	Hashes() []ledger.HashPoint
	// Shard returns the shard to which the state belongs. Until a new server of a split has applied
	// SPLIT, its state belongs to an ancestor of the shard that the server will serve.
	Shard() shard.ID
	// Table returns the logged placement table.
	Table() shard.Map
	// Handover returns the plan to split this shard, and Origin the split that created it.
	Handover() (ledger.Handover, bool)
	Origin() (ledger.Origin, bool)
}

// core is the state that all components of a Group share, by embedding a pointer to it.
type core struct {
	options Options
	disk    diskState
	id      uint64 // this replica's raft id
	node    *raft.RawNode
	now     uint64 // in ticks
	out     *Output
	// alarm is the text of the lost data alarm, or "". Once set, it is never cleared, and the
	// replica no longer takes part in Raft.
	alarm string
	// Counters are event counts that status shows by name. They only grow, and survive InheritFrom.
	Counters map[string]uint64
	// recentCommits has the commit index at each tick of the last second, newest first.
	recentCommits [reportTicks]uint64
	// ballot is the term and vote that are durable. During a turn, raft's own may be newer.
	ballot ballot
	// ledTerm is the last term in which this Group was the leader, or 0. It is not persisted.
	ledTerm uint64
}

type ballot struct{ term, vote uint64 }

func ballotOf(hs *raftpb.HardState) ballot { return ballot{hs.GetTerm(), hs.GetVote()} }

// diskState is what a replica has on disk: its log and its applied state. The state remembers the
// terms of entries that were compacted out of the log.
type diskState struct {
	log   raft.Storage
	state State
}

// Lacks reports whether this replica certainly does not have an entry. It returns false if it
// cannot know.
func (c *core) Lacks(e ledger.EntryID) bool { return c.disk.lacks(e) }

// lastIndex returns the index of the log's last entry.
func (h diskState) lastIndex() uint64 {
	last, err := h.log.LastIndex()
	invariant.Check(err == nil, "an open log knows its end")
	return last
}

// lacks reports whether an entry is certainly missing: the log ends before its index, or the entry
// at that index has another term. It returns false if that term is no longer known.
func (h diskState) lacks(e ledger.EntryID) bool {
	if e.Index == 0 {
		return false
	}
	if term, ok := h.state.TermAt(e.Index); ok {
		return term != e.Term
	}
	if e.Index > h.lastIndex() {
		return true
	}
	term, err := h.log.Term(e.Index)
	return err == nil && term != e.Term
}

// entryAt returns the index and term of an entry, or the zero value if its term is unknown.
func (h diskState) entryAt(index uint64) ledger.EntryID {
	term, ok := h.state.TermAt(index)
	if !ok {
		var err error
		if term, err = h.log.Term(index); err != nil || term == 0 {
			return ledger.EntryID{}
		}
	}
	return ledger.EntryID{Index: index, Term: term}
}

// lastApplied returns the last applied entry, which is therefore known to be committed.
func (h diskState) lastApplied() ledger.EntryID {
	index, term := h.state.Applied()
	return ledger.EntryID{Index: index, Term: term}
}

// send sends a message to a member.
func (c *core) send(id uint64, m wire.Message) { c.out.Send(ServerOf(id), m) }

// ID returns this replica's raft id.
func (c *core) ID() uint64 { return c.id }

// Now returns the current time in ticks.
func (c *core) Now() uint64 { return c.now }

// Alarm returns the text of the lost data alarm, or "" if it is not raised.
func (c *core) Alarm() string { return c.alarm }

// IsLeader reports whether this replica believes that it is the leader. It is always false once the
// alarm is raised.
func (c *core) IsLeader() bool {
	return c.alarm == "" && c.node.BasicStatus().RaftState == raft.StateLeader
}

// Leader returns the server that this replica believes to lead its cluster, 0 if none.
func (c *core) Leader() shard.ServerID { return ServerOf(c.lead()) }

// lead returns the raft id of this cluster's leader, or raft.None. The parent's leader, which a
// learner follows before SPLIT, does not count.
func (c *core) lead() uint64 {
	if lead := c.node.BasicStatus().Lead; !c.inParent(ServerOf(lead)) {
		return lead
	}
	return raft.None
}

// Term returns the raft term.
func (c *core) Term() uint64 { return c.node.BasicStatus().GetTerm() }

// OwnTermApplied reports whether the replica has applied an entry of the current term. Until then,
// a new leader's commit index may be behind what an earlier leader has acknowledged, so it must not
// serve reads. The raft library enforces this itself, except in a group of one. There it uses the
// commit index from the last HardState, which is written without a sync and may be stale.
func (c *core) OwnTermApplied() bool { return c.disk.lastApplied().Term == c.Term() }

func (c *core) commit() uint64 { return c.node.BasicStatus().GetCommit() }

// progress returns the leader's view of a member's log, or the zero value for an unknown id.
func (c *core) progress(id uint64) (pr tracker.Progress) {
	c.node.WithProgress(func(member uint64, _ raft.ProgressType, p tracker.Progress) {
		if member == id {
			pr = p
		}
	})
	return pr
}

// AdoptTerm moves raft to a higher term that was learned outside of Raft's own messages. A leader
// of an earlier term steps down. A term that is not higher has no effect.
func (c *core) AdoptTerm(term uint64) {
	// Raft has no call for this, so step a message that carries only the term. It names a local
	// sender, because raft refuses responses from unknown members.
	_ = c.node.Step(&raftpb.Message{Type: raftpb.MsgAppResp.Enum(), From: new(raft.LocalAppendThread), To: &c.id, Term: &term})
}

// inCluster reports whether the configuration lists a server in this replica's cluster.
func (c *core) inCluster(s shard.ServerID) bool { return hasServer(c.options.Cluster.Servers, s) }

func hasServer(servers []shard.Server, s shard.ServerID) bool {
	return slices.ContainsFunc(servers, func(other shard.Server) bool { return other.ID == s })
}

// firstVoters returns the raft ids of the voters that a cluster began with. Usually these are the
// founders, with which the log began. The child of a split inherits its parent's log and founders,
// so its first voters are those that its SPLIT names. A child that was restored from a backup has a
// new log, so its first voters are the founders of that log.
func firstVoters(s State, founders []uint64) []uint64 {
	if origin, _ := s.Origin(); len(origin.Voters) > 0 {
		return origin.Voters
	}
	return founders
}
