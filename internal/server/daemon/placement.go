package daemon

import (
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/replica"
	"raftbank/internal/serverapi"
)

// applyPlacement passes the logged placement table and split plan to the transport.
//
// If the configuration contradicts the table, it logs an error but the server keeps running. The
// file may still list a cancelled plan, and the server uses the file's splits only for their
// addresses.
func (n *node) applyPlacement(p *replica.Placement) {
	n.net.SetPlacement(p.Table, p.Planned)
	if f := n.server.Replica().Metrics().Placement; !f.Learner {
		n.logSplit(f.Split, p.Table.Splits)
	}
	if _, err := n.o.Topology.Map().Extend(p.Table.Splits); err != nil && !n.contradicted {
		n.contradicted = true
		n.o.Logger.Error("the configuration file contradicts the bank's log, which the server follows instead: "+
			"correct or remove the clusters with split_from in the file", "err", err, EventKey, EventContradiction)
	}
}

// splitMessages has the log message for each stage of a split.
var splitMessages = map[string]string{
	serverapi.SplitPlanned:   "split planned",
	serverapi.SplitCopying:   "split started: waiting for the new servers to copy this cluster's data",
	serverapi.SplitHandover:  "split logged: waiting for the new cluster to elect a leader",
	serverapi.SplitCancelled: "split cancelled: removing the new servers",
}

// logSplit logs the stage that a split has reached. The first argument is nil if no split is under
// way. The second lists the splits that have taken effect.
func (n *node) logSplit(now *serverapi.SplitStatus, done []shard.Split) {
	log := func(text string, s *serverapi.SplitStatus) {
		n.o.Logger.Info(text, "parent", shard.ID(s.Parent), "child", shard.ID(s.Child), EventKey, EventSplitStage)
	}
	switch was := n.split; {
	case now != nil && (was == nil || was.Stage != now.Stage || was.Child != now.Child):
		log(splitMessages[now.Stage], now)
	case now != nil || was == nil:
	case slices.ContainsFunc(done, func(s shard.Split) bool { return int(s.Child) == was.Child }):
		log("split finished", was)
	default:
		log("split ended without a change", was)
	}
	n.split = now
}

// isLearner reports whether the server belongs to a new cluster and has not applied its split yet.
// f is nil until the parent has added the server as a learner, because it has no replica before
// that.
func (n *node) isLearner(f *replica.Metrics) bool {
	if f != nil {
		return f.Placement.Learner
	}
	_, member := n.dir.Members()
	return n.cluster.Parent != 0 && !member && !n.o.Replace
}

// placement emits the metrics of the placement table and of a split in progress.
func (s metricSink) placement(f *replica.PlacementMetrics) {
	s.gauge("placement_version", "Version of the server's placement table. Each split raises it by 1.", float64(f.Version))
	s.gauge("accounts", "Customer accounts in the cluster.", float64(f.Accounts))
	for _, stage := range []string{serverapi.SplitPlanned, serverapi.SplitCopying, serverapi.SplitHandover, serverapi.SplitCancelled} {
		s.gauge("split", "1 if the cluster is at this stage of a split. Run raftbank status for details.",
			flag(f.Split != nil && f.Split.Stage == stage && !f.Learner), "stage", stage)
	}
	percent := 0
	if f.Split != nil {
		percent = slices.MinFunc(f.Split.Learners, func(a, b serverapi.LearnerStatus) int { return a.Percent - b.Percent }).Percent
	}
	s.gauge("split_progress_ratio", "How much the slowest new server has of the checkpoint, and then of the log. Reported by the parent's leader; a learner reports its own.",
		float64(percent)/100)
}

// explainWaiting adds a note to each planned server that the parent's leader is still waiting for,
// with the likely cause.
func (n *node) explainWaiting(s *serverapi.SplitStatus) {
	if s == nil || s.Stage != serverapi.SplitCopying || shard.ID(s.Parent) != n.cluster.Shard {
		return
	}
	for i := range s.Learners {
		l := &s.Learners[i]
		if l.Phase != serverapi.LearnerWaiting || l.Note != "" {
			continue
		}
		var reached bool
		if reached, l.Note = n.net.Reached(shard.ServerID(l.Server)); reached {
			l.Note = fmt.Sprintf("running, but not reporting progress yet. If this lasts for minutes, it may be left from a cancelled split: "+
				"start it again with an empty data directory and a configuration that splits %s", n.cluster.Shard)
		}
	}
}
