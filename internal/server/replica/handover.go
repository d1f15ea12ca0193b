package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
)

// advanceHandover lets the parent's leader take the next step of a split (see
// raftgroup.Group.AdvanceHandover), and proposes the entry that the step needs.
func (r *Replica) advanceHandover() {
	last := r.lead.handoverStep
	if r.lead.participant == nil || r.leadershipChanged() || slices.Contains(r.queue.open, last) || slices.Contains(r.queue.proposed, last) {
		return
	}
	step, ok := r.Group.AdvanceHandover()
	// SPLIT waits until all shards have answered the greeting. One of them may know of lost
	// entries, and the child would inherit that loss with no way to detect it.
	if !ok || step.Kind == ledger.StepSplit && len(r.lead.ungreeted) > 0 {
		return
	}
	r.proposeStep(call{}, step, nil)
	r.lead.handoverStep = r.queue.open[len(r.queue.open)-1]
}
