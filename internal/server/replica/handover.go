package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
)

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
	// A size above the limit keeps other commands out of the entry.
	r.queue.add(ledger.Command{Kind: ledger.CmdPlacement, Steps: []ledger.Step{step}}, nobody(1), entryBytes+1)
	r.lead.handoverStep = r.queue.open[len(r.queue.open)-1]
}
