package replica

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/serverapi"
)

// PlacementMetrics has what an operator needs to plan a split and to monitor it.
type PlacementMetrics struct {
	Version  shard.Version
	Accounts uint64 // number of customer accounts
	// Learner says that this server belongs to a new cluster and has not applied its split.
	Learner bool
	Split   *serverapi.SplitStatus // nil: none is under way
}

func (r *Replica) placementMetrics() PlacementMetrics {
	f := PlacementMetrics{Version: r.smap.Version(), Accounts: uint64(r.state.Customers())}
	if _, ok := r.options.Topology.Placeholder(r.state.Shard()); ok && f.Accounts > 0 {
		f.Accounts--
	}
	if own, ok := r.Group.Joining(); ok { // a learner's state has the parent's plans, which may be old
		me, cluster, _ := r.options.Topology.Server(r.options.Server)
		applied, _ := r.state.Applied()
		split := shard.Split{Parent: cluster.Parent, Child: cluster.Shard, Servers: []shard.Server{me}}
		f.Learner, f.Split = true, splitStatus(split, serverapi.SplitCopying, []raftgroup.LearnerStatus{own}, applied+own.Behind)
	} else if h, ok := r.state.Handover(); ok {
		f.Split = splitStatus(h.Plan.Split, handoverStages[h.Stage], r.learners(), r.Group.Status().Commit)
	} else if plan, ok := r.state.OpenPlan(); ok {
		f.Split = splitStatus(plan.Split, serverapi.SplitPlanned, nil, 0)
	}
	return f
}

// learners returns the progress of the plan's servers. If a server has caught up, its note names
// the shards that must still answer this leader's greeting before SPLIT (see advanceHandover).
func (r *Replica) learners() []raftgroup.LearnerStatus {
	all, waiting := r.Group.Learners(), r.waitsForGreetings()
	for i := range all {
		if all[i].Phase == raftgroup.CaughtUp && waiting != "" {
			all[i].Note = "caught up, but " + waiting
		}
	}
	return all
}

var handoverStages = map[ledger.HandoverStage]string{
	ledger.HandoverFollowing: serverapi.SplitCopying, ledger.HandoverSplit: serverapi.SplitHandover, ledger.HandoverCancelled: serverapi.SplitCancelled,
}

// splitStatus describes a split. progress is empty or has an element for each of its servers, and
// commit is the index that they have to reach.
func splitStatus(split shard.Split, stage string, progress []raftgroup.LearnerStatus, commit uint64) *serverapi.SplitStatus {
	s := &serverapi.SplitStatus{Parent: int(split.Parent), Child: int(split.Child), Stage: stage}
	for i, server := range split.Servers {
		l := serverapi.LearnerStatus{Server: int(server.ID), Addr: server.Addr}
		if i < len(progress) {
			p := progress[i]
			l.Phase = p.Phase
			l.Behind = p.Behind
			l.Note = p.Note
			l.Percent = percentCopied(p, commit)
		}
		s.Learners = append(s.Learners, l)
	}
	return s
}

// percentCopied returns how much a learner has of the checkpoint that it is fetching, or of the log.
func percentCopied(l raftgroup.LearnerStatus, commit uint64) int {
	have, of := commit-min(commit, l.Behind), commit
	switch l.Phase {
	case raftgroup.Waiting:
		return 0
	case raftgroup.CaughtUp, raftgroup.Promoted:
		return 100
	case raftgroup.Streaming:
		have, of = l.Bytes, l.TotalBytes
	}
	return int(100 * min(have, of) / max(of, 1))
}

// describePlacement adds the placement metrics and the number of committed transfers to a status.
func (r *Replica) describePlacement(s *serverapi.ServerStatus) {
	f := r.placementMetrics()
	s.Placement = uint32(f.Version)
	s.Accounts = f.Accounts
	s.Split = f.Split
	for kind := range r.outcomeCounts {
		s.Transfers += r.outcomeCounts[kind][ledger.ReasonNone]
	}
}
