package raftgroup

import (
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// A split creates a new cluster, the child, from an existing one, the parent. An empty server of a
// child never founds a cluster. It probes the parent and its own cluster until one of them lists it
// as a member: the parent before the split, or its own cluster if the server joins as a
// replacement.

// emptyChild reports whether this is an empty directory of a cluster that comes from a split.
func (f *Bootstrapper) emptyChild() bool { return f.options.Parent != nil && f.empty() }

// awaitingSplit reports whether this is a directory of a child that has no checkpoint from after
// its SPLIT. Its voters are then unknown until the log is replayed.
func (f *Bootstrapper) awaitingSplit() bool {
	return f.emptyChild() || !f.empty() && beforeSplit(f.options.State, f.options.Self.Shard, f.options.Parent)
}

// firstVoters returns the raft ids of the cluster's first voters. If the directory is empty,
// members must be set.
func (f *Bootstrapper) firstVoters() []uint64 {
	if f.empty() {
		return f.members
	}
	return firstVoters(f.options.State, f.options.Members)
}

func (f *Bootstrapper) probeParent() {
	m := f.options.Self
	m.Shard = f.options.Parent.Shard
	for _, s := range f.options.Parent.Servers {
		f.sends = append(f.sends, Send{Server: s.ID, Message: &m})
	}
}

// stepParentReply processes the parent's answer to an empty directory (see stepLearnerProbe). Only
// the leader's verdict counts, and VerdictNotMember is final.
func (f *Bootstrapper) stepParentReply(from shard.ServerID, m *wire.ProbeReply) {
	if !f.emptyChild() || !hasServer(f.options.Parent.Servers, from) || m.Shard != f.options.Parent.Shard || f.members != nil {
		return
	}
	if slices.Contains(m.Members, f.self()) {
		f.members = slices.Clone(m.Founding)
	}
	if m.Lead == RaftID(m.Server, m.Incarnation) && f.parentVerdict != wire.VerdictNotMember {
		f.parentVerdict = m.Verdict
	}
}

// decideEmptyChild fails with ErrGone if the split has happened and all the child's directories are
// empty.
func (f *Bootstrapper) decideEmptyChild() {
	mayHaveData := func(p shard.ServerID) bool {
		return f.replies[p] == nil || f.replies[p].State == wire.ReplicaInitialised
	}
	switch {
	case f.parentVerdict != wire.VerdictNotMember || slices.ContainsFunc(f.options.Peers, mayHaveData):
		f.lostAt = 0
	case f.lostAt == 0:
		f.lostAt = f.ticks
	case f.ticks-f.lostAt >= lossTicks:
		own := f.options.Self.Shard
		f.refused = fmt.Errorf("%w: its servers have empty data directories, but %s has already been split from %s, so it cannot start again. "+
			"If --data-dir is wrong, start the servers of %s with the correct one. Otherwise restore recent copies of their directories, "+
			"or create a new bank from a backup: raftbank restore", ErrGone, own, f.options.Parent.Shard, own)
	}
}

// WaitingForSplit describes what an empty server of a child is waiting for. It returns "" for any
// other server, and for a replacement that is waiting for its own cluster.
func (f *Bootstrapper) WaitingForSplit() string {
	if !f.emptyChild() || f.joining() && f.parentVerdict != wire.VerdictOK && f.parentVerdict != wire.VerdictForeign {
		return ""
	}
	own, parent := f.options.Self.Shard, f.options.Parent.Shard
	switch f.parentVerdict {
	case wire.VerdictOK:
		return fmt.Sprintf("is joining %s as a learner", parent)
	case wire.VerdictForeign:
		return fmt.Sprintf("is waiting for the split of %s to be planned: run raftbank grow %s. If the split was cancelled, stop this server", parent, parent)
	case wire.VerdictNotMember:
		return fmt.Sprintf("has an empty data directory, but %s has already been split from %s: restore its directory, or start the other "+
			"servers of %s and run raftbank replace %s", own, parent, own, f.options.Self.Server)
	}
	return fmt.Sprintf("is waiting to hear from the leader of %s, which %s is split from", parent, own)
}
