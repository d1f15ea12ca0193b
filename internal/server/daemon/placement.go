package daemon

import (
	"slices"

	"raftbank/internal/core/api"
	"raftbank/internal/server/replica"
)

// follow makes the transport follow the logged table and plan.
//
// A configuration that contradicts the table is an error, but it does not end the server. The file
// may still have a plan that was cancelled, and nothing but addresses is taken from its splits.
func (n *node) follow(p *replica.Placement) {
	n.net.SetPlacement(p.Table, p.Planned)
	if _, err := n.o.Topology.Map().Extend(p.Table.Splits); err != nil && !n.contradicted {
		n.contradicted = true
		n.o.Logger.Error("the configuration file contradicts the bank's log, which the server follows instead: "+
			"correct or remove the clusters with split_from in the file", "err", err, EventKey, EventContradiction)
	}
}

// isLearner reports whether the server belongs to a new cluster and has not applied its split. It
// has no replica until the parent has taken it.
func (n *node) isLearner(f *replica.Figures) bool {
	if f != nil {
		return f.Placement.Learner
	}
	_, member := n.dir.Members()
	return n.cluster.Parent != 0 && !member && !n.o.Replace
}

// placement shows the table and the split that the server's cluster is working on.
func (s sheet) placement(f *replica.PlacementFigures) {
	s.gauge("placement_version", "Version of the server's placement table. Each split raises it by 1.", float64(f.Version))
	s.gauge("accounts", "Customer accounts in the cluster.", float64(f.Accounts))
	for _, stage := range []string{api.SplitPlanned, api.SplitCopying, api.SplitHandover, api.SplitCancelled} {
		s.gauge("split", "1 if the cluster is at this stage of a split. Run raftbank status for details.",
			flag(f.Split != nil && f.Split.Stage == stage && !f.Learner), "stage", stage)
	}
	percent := 0
	if f.Split != nil {
		percent = slices.MinFunc(f.Split.Learners, func(a, b api.LearnerStatus) int { return a.Percent - b.Percent }).Percent
	}
	s.gauge("split_progress_ratio", "How much the slowest new server has of the checkpoint, and then of the log. Reported by the parent's leader; a learner reports its own.",
		float64(percent)/100)
}
