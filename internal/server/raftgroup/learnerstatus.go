package raftgroup

import (
	"fmt"

	"go.etcd.io/raft/v3"

	"raftbank/internal/core/wire"
)

// Joining returns the progress of a new server of a split; ok is false once it has applied SPLIT,
// and on the servers of a founding cluster.
func (g *Group) Joining() (st LearnerStatus, ok bool) {
	if !g.awaitingSplit() {
		return LearnerStatus{}, false
	}
	l := g.learner
	st = LearnerStatus{Server: g.options.Server, Phase: Learner, Behind: l.newest - min(l.newest, g.disk.lastApplied().Index), Note: g.disks.own}
	lead := g.node.BasicStatus().Lead
	switch {
	case g.fetcher.active:
		st.Phase = Streaming
		st.Bytes, st.TotalBytes = g.options.Intake.Done()
	case lead == raft.None || !g.members.alive(lead) || l.verdict == wire.VerdictForeign:
		st.Phase = Waiting
	case st.Behind <= maxLearnerLag:
		st.Phase = CaughtUp
	}
	return st, true
}

// joiningText describes what a server that is awaiting its SPLIT is doing or waiting for. It
// continues "server N ...".
func (g *Group) joiningText() string {
	st, _ := g.Joining()
	own, parent := g.options.Cluster.Shard, g.options.Parent.Shard
	switch {
	case st.Phase == Streaming:
		return fmt.Sprintf("is fetching a checkpoint from server %s (%d of %d MiB)", ServerOf(g.fetcher.from), st.Bytes>>20, st.TotalBytes>>20)
	case st.Phase != Waiting && g.Leader() != 0:
		return fmt.Sprintf("is catching up with %s (%d entries behind)", own, st.Behind)
	case st.Phase == Learner:
		return fmt.Sprintf("is catching up with %s before the split (%d entries behind)", parent, st.Behind)
	case st.Phase == CaughtUp && g.learner.plannedForOther() != 0:
		return fmt.Sprintf("is configured for %s, but the planned split makes it a server of %s: start it again with the new "+
			"configuration and an empty data directory", own, g.learner.plannedForOther())
	case st.Phase == CaughtUp:
		return fmt.Sprintf("has caught up with %s and is waiting for the split", parent)
	case g.learner.verdict == wire.VerdictForeign:
		return g.learner.unplannedText()
	case g.learner.verdict == wire.VerdictNotMember:
		return fmt.Sprintf("has no contact with a leader of %s. If %s has one, start this server with an empty data directory and run: "+
			"raftbank replace %s", own, own, g.options.Server)
	}
	return fmt.Sprintf("has no contact with the leader of %s, which it must follow until the split", parent)
}

func (l *learner) unplannedText() string {
	return fmt.Sprintf("is not part of a planned split of %s: the split was cancelled. Stop it and delete its data directory, "+
		"or plan the split again with raftbank grow", l.options.Parent.Shard)
}
