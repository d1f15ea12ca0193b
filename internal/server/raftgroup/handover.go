package raftgroup

import (
	"fmt"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// A split divides the accounts of a cluster, the parent, between it and a new cluster, the child.
// It takes effect at the log entry SPLIT. This file is the parent's side, and learner.go is the
// child's. Once a plan for the split is logged, the parent's leader:
//
//  1. adds the servers of the logged plan as learners;
//  2. has SPLIT logged once they have caught up;
//  3. keeps replicating to them until the child has committed an entry of its own;
//  4. removes them, and has the end of the handover logged.
//
// The next step follows from the plan's stage and the membership, which are both replicated, so a
// new leader needs nothing from the old one.

const (
	// reportTicks is how long a learner's report stays valid: 1 s.
	reportTicks = 20
	// steadyReports is how many consecutive reports show that a distant learner keeps up: 5 s.
	steadyReports = 25
	// overdueTicks is the time after SPLIT at which an unfinished handover is reported: 10 s.
	overdueTicks = 200
)

// forSplit is the ConfChange context that marks the membership changes of a handover. A learner
// that such a change removes has never voted in this cluster, so it is not recorded as removed, and
// a later plan may add it again.
var forSplit = []byte{1}

// handover is what a server of the parent knows about the new servers of the plan. It is kept only
// in memory.
type handover struct {
	*core
	reports map[shard.ServerID]report
	// plan is the number of the plan that the reports are about. planAt is this server's applied
	// index when it got the first of them, so a learner that has applied planAt has seen the plan.
	plan   uint32
	planAt uint64
	// gains has the learners that have fetched a checkpoint from this server, by raft id.
	gains map[uint64]gain
	// started is the latest child that is known to have committed an entry of its own.
	started shard.ID
	// waited counts the ticks since SPLIT. It is reset when the handover ends.
	waited uint64
}

// report is the progress of a new server, according to its last probe or reply.
type report struct {
	id       uint64 // its raft id
	at       uint64 // tick of arrival
	applied  uint64
	caughtUp bool
	steady   int  // consecutive reports that were behind, but by less than a second
	promoted bool // it has applied SPLIT
}

// gain is the smallest lag, in entries, that a learner has had since it last requested a part of a
// checkpoint, and the tick at which it reached that lag.
type gain struct{ behind, at uint64 }

func (h *handover) tick() {
	if plan, _ := h.disk.state.Handover(); plan.Stage != ledger.HandoverSplit {
		h.waited = 0
	} else if h.waited++; h.waited == overdueTicks {
		h.out.Event(LevelWarn, h.overdue())
	}
}

// overdue describes a handover that is taking too long, or returns "". The parent cannot give up,
// because it may have the only copy of the child's last entries.
func (h *handover) overdue() string {
	plan, _ := h.disk.state.Handover()
	if h.waited < overdueTicks || plan.Stage != ledger.HandoverSplit {
		return ""
	}
	s := plan.Plan.Split
	return fmt.Sprintf("%s is waiting for %s to elect a leader. Until then, the accounts of %s are unavailable and the log of %s "+
		"is not compacted: start the servers of %s", s.Parent, s.Child, s.Child, s.Parent, s.Child)
}

// recent returns a server's report, or the zero value if it is too old.
func (h *handover) recent(s shard.ServerID) report {
	if r := h.reports[s]; h.now-r.at <= reportTicks {
		return r
	}
	return report{}
}

// planned reports whether a server belongs to the plan that this cluster has accepted and not cancelled.
func (c *core) planned(s shard.ServerID) bool {
	h, ok := c.disk.state.Handover()
	return ok && h.Stage != ledger.HandoverCancelled && hasServer(h.Plan.Split.Servers, s)
}

// stepLearnerProbe answers a server of another cluster that wants to follow this one as a learner.
// Only the leader's verdict is binding. It is:
//
//   - VerdictNotMember if the server's cluster has already been split off, and this incarnation is
//     not, or no longer, a learner here;
//   - VerdictForeign if no plan includes the server, or if its directory has another log;
//   - VerdictOK otherwise.
func (g *Group) stepLearnerProbe(m *wire.Probe) {
	id := RaftID(m.Server, m.Incarnation)
	reply := g.probeReply(id)
	splitOff := slices.ContainsFunc(g.disk.state.Table().Splits(), func(s shard.Split) bool { return hasServer(s.Servers, m.Server) })
	sameLog := m.State != wire.ReplicaInitialised || slices.Equal(m.Founding, g.options.Founders)
	switch {
	case splitOff && !g.members.current.Has(id):
		reply.Verdict = wire.VerdictNotMember
	case !g.planned(m.Server) || !sameLog:
		reply.Verdict = wire.VerdictForeign
	default:
		g.handover.note(id, m.Known.Index)
	}
	if !g.OwnTermApplied() {
		reply.Lead = raft.None // a new leader's state may be stale, so its verdict must not count yet
	}
	g.send(id, reply)
}

// note records how far a server of the plan has applied the log. If two processes claim to be the
// same server, the second is ignored for as long as the first keeps reporting.
//
// A learner has caught up if it has seen the plan and lacks only the last two ticks of the log.
// Under load, a distant learner never gets that close, so it also qualifies by staying within a
// second for steadyReports reports.
func (h *handover) note(id, applied uint64) {
	old := h.recent(ServerOf(id))
	if old.id != 0 && old.id != id {
		return
	}
	if now, _ := h.disk.state.Handover(); now.Plan.Number != h.plan {
		h.plan, h.planAt = now.Plan.Number, h.disk.lastApplied().Index
	}
	r := report{id: id, at: h.now, applied: applied}
	switch {
	case applied < h.planAt:
	case applied+maxLearnerLag >= h.recentCommits[1]:
		r.caughtUp = true
	case applied+maxLearnerLag >= h.recentCommits[reportTicks-1]:
		r.steady = old.steady + 1
		r.caughtUp = r.steady >= steadyReports
	}
	h.reports[ServerOf(id)] = r
	if behind := h.commit() - min(h.commit(), applied); behind < h.gains[id].behind {
		h.gains[id] = gain{behind: behind, at: h.now}
	}
}

// noteFetch records that a member has requested a part of this server's checkpoint.
func (h *handover) noteFetch(id uint64) {
	if h.planned(ServerOf(id)) {
		h.gains[id] = gain{behind: math.MaxUint64, at: h.now}
	}
}

// gaining reports whether a learner has fetched a checkpoint from this server, and is still
// reducing the lag that built up during the fetch.
func (h *handover) gaining(id uint64) bool {
	g, ok := h.gains[id]
	return ok && h.now-g.at <= uint64(h.options.SilentTicks)
}

// stepChildReply processes the reply of a server that has applied SPLIT (see answerParent).
func (h *handover) stepChildReply(m *wire.ProbeReply) {
	plan, _ := h.disk.state.Handover()
	if m.Shard != plan.Plan.Split.Child || !h.planned(m.Server) {
		return
	}
	h.reports[m.Server] = report{id: RaftID(m.Server, m.Incarnation), at: h.now, promoted: true}
	if m.Lead != raft.None {
		h.started = m.Shard
	}
}

// AdvanceHandover takes the next step of the logged plan, if this replica is the leader. It
// proposes membership changes itself. It returns SPLIT and the end of the handover to the caller,
// which must propose each in an entry of its own.
//
// Call it on every tick, except while such an entry is proposed but not yet applied. Otherwise it
// could remove a learner that the pending SPLIT names as a voter.
func (g *Group) AdvanceHandover() (step ledger.Step, ok bool) {
	g.appends.hurry = false
	h, open := g.disk.state.Handover()
	if !open || !g.IsLeader() || !g.OwnTermApplied() {
		return ledger.Step{}, false
	}
	if h.Stage == ledger.HandoverFollowing {
		voters := g.admitLearners(h.Plan.Split.Servers)
		g.appends.hurry = voters != nil
		return ledger.Step{Kind: ledger.StepSplit, Plan: h.Plan, Voters: voters}, voters != nil
	}
	learners := slices.DeleteFunc(slices.Clone(g.members.current.Learners), func(id uint64) bool { return g.inCluster(ServerOf(id)) })
	// If a learner has already been removed, an earlier leader knew that the child had started.
	childStarted := g.handover.started == h.Plan.Split.Child || len(learners) < len(h.Voters)
	switch {
	case len(learners) == 0:
		return ledger.Step{Kind: ledger.StepFinish, Plan: h.Plan}, true
	case h.Stage == ledger.HandoverCancelled || childStarted:
		g.replacement.propose(&raftpb.ConfChange{Type: raftpb.ConfChangeRemoveNode.Enum(), NodeId: &learners[0], Context: forSplit})
	}
	return ledger.Step{}, false
}

// admitLearners makes the running incarnation of each server a learner. It returns their raft ids
// once all have caught up, and nil until then.
func (g *Group) admitLearners(servers []shard.Server) []uint64 {
	var ready []uint64
	for _, s := range servers {
		member, _ := g.members.of(s.ID)
		switch heard := g.handover.recent(s.ID).id; {
		case heard == 0:
		case member == 0:
			g.replacement.propose(&raftpb.ConfChange{Type: raftpb.ConfChangeAddLearnerNode.Enum(), NodeId: &heard, Context: forSplit})
		case member != heard: // the server has restarted with an empty directory
			g.replacement.propose(&raftpb.ConfChange{Type: raftpb.ConfChangeRemoveNode.Enum(), NodeId: &member, Context: forSplit})
		case g.learnerStatus(s.ID).Phase == CaughtUp:
			ready = append(ready, member)
		}
	}
	if len(ready) < len(servers) {
		return nil
	}
	return ready
}

// CaughtUp is the phase, after Learner, in which a new server is ready for SPLIT.
const CaughtUp = "caught_up"

// LearnerStatus is the progress of a new server of a split.
type LearnerStatus struct {
	Server shard.ServerID
	// Phase is Waiting, Streaming, Learner, CaughtUp, or Promoted once it has applied SPLIT.
	Phase string
	// Behind is how many committed entries it has yet to apply.
	Behind uint64
	// Bytes is how much of a checkpoint it has received, and TotalBytes is the approximate size.
	// Both are set only in the phase Streaming.
	Bytes, TotalBytes uint64
	// Note is a problem other than lag that keeps it from becoming ready, or "".
	Note string
}

// Learners returns the progress of each server of the logged plan. Only the leader knows it.
func (g *Group) Learners() []LearnerStatus {
	h, open := g.disk.state.Handover()
	if !open || !g.IsLeader() {
		return nil
	}
	var all []LearnerStatus
	for _, s := range h.Plan.Split.Servers {
		all = append(all, g.learnerStatus(s.ID))
	}
	return all
}

func (g *Group) learnerStatus(s shard.ServerID) LearnerStatus {
	r := g.handover.recent(s)
	st := LearnerStatus{Server: s, Phase: Learner, Behind: g.commit() - min(g.commit(), r.applied), Note: g.disks.warnings[s].text}
	if _, differs := g.states.differs[r.id]; differs {
		st.Note = g.differsText(r.id)
	}
	switch pr := g.progress(r.id); {
	case r.promoted:
		st.Phase, st.Behind = Promoted, 0
	case !g.members.current.Has(r.id):
		st.Phase = Waiting
	case pr.State == tracker.StateSnapshot:
		st.Phase = Streaming
		st.Bytes = g.feeder.sent[r.id].have
		st.TotalBytes = g.feeder.sent[r.id].of
	case r.caughtUp && pr.State == tracker.StateReplicate && g.members.alive(r.id) && st.Note == "":
		st.Phase = CaughtUp
	}
	return st
}

// forgetLearner drops all state about a learner that a handover has removed.
func (g *Group) forgetLearner(id uint64) {
	delete(g.states.differs, id)
	delete(g.states.waiting, id)
	delete(g.checkpoints.reach, id)
	delete(g.handover.reports, ServerOf(id))
	delete(g.handover.gains, id)
}
