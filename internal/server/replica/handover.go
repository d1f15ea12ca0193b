package replica

import "slices"

// advanceHandover lets the parent's leader take the next step of a split (see
// raftgroup.Group.AdvanceHandover), and proposes the entry that the step needs.
func (r *Replica) advanceHandover() {
	last := r.lead.handoverStep
	if r.lead.part == nil || r.leadershipChanged() || slices.Contains(r.queue.open, last) || slices.Contains(r.queue.proposed, last) {
		return
	}
	step, ok := r.Group.AdvanceHandover()
	if !ok {
		return
	}
	r.proposeStep(call{}, step, nil)
	r.lead.handoverStep = r.queue.open[len(r.queue.open)-1]
}
