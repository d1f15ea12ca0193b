package sim

import (
	"encoding/binary"
	"maps"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// This file has the reference model's rules for splits (docs/internals/protocol/splits.md). Here, a
// plan is a ledger.Plan, the logged intent to split a shard. A split has these steps:
//
//   - StepOpen: the first shard opens the plan. It allows one plan at a time, so that two splits
//     cannot create the same version of the placement table.
//   - StepAccept: the parent begins the handover, in which the child's servers copy its log as Raft
//     learners.
//   - StepSplit: the entry SPLIT. Both sides apply it to the same state, and each keeps its own
//     accounts with their holds and prepared transfers.
//   - StepFinish: the parent ends the handover.
//   - StepTable: the other shards log the new table.
//
// Before SPLIT, the parent can cancel the plan (StepCancel), and the first shard then closes it
// (StepClose).

// refPlacement is what a shard knows of splits.
type refPlacement struct {
	// lineage decides which shard the model becomes when it applies a SPLIT: the child if the child
	// is listed here, and otherwise the parent.
	lineage []shard.ID
	members ledger.Members
	// plans lists the plans that the first shard has opened. plans[i] has the number i+1.
	plans []ledger.Plan
	open  *ledger.Plan // the plan that is open now, or nil
	// handover is the plan that the shard works on as the parent.
	handover          *ledger.Plan
	stage             ledger.HandoverStage
	lastCancelledPlan uint32 // the highest number of a cancelled plan
	// metadataCopies has a key for each account that moved away with metadata. The value is true
	// until this shard has erased its copy of the metadata.
	metadataCopies map[shard.Account]bool
}

var (
	stepDone    = verdict{code: ledger.ResultChanged}
	stepIgnored = verdict{code: ledger.ResultNoEffect}
)

func stepRefused(reason ledger.Reason) verdict {
	return verdict{code: ledger.ResultConflict, reason: reason}
}

// outdated reports whether a command was routed by a version of the placement table that differs
// from the shard's version. A command with the version 0 counts as version 1.
func (s *refShard) outdated(c *ledger.Command) bool {
	anyVersion := c.Kind == ledger.CmdGenesis || c.Kind == ledger.CmdGreet || c.Kind == ledger.CmdPlacement
	return !anyVersion && max(c.Version, 1) != s.smap.Version()
}

// step replays one item of CmdPlacement.
func (s *refShard) step(step *ledger.Step) verdict {
	p := step.Plan
	// mine is set if the step concerns the plan that this shard has accepted as the parent. A step
	// that matches no case below has nothing left to do, and succeeds.
	mine := s.handover != nil && s.handover.Number == p.Number
	switch {
	case s.level < ledger.LevelFacts:
		return verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonSettings}
	case step.Kind == ledger.StepTable:
		return s.logTable(step.Splits)
	case step.Kind == ledger.StepOpen:
		return s.openPlan(p)
	case step.Kind == ledger.StepAccept:
		return s.acceptPlan(p)
	case step.Kind == ledger.StepCancel:
		return s.cancelPlan(p)
	case step.Kind == ledger.StepClose && (p.Number == 0 || int(p.Number) > len(s.plans)):
		return stepIgnored
	case step.Kind == ledger.StepClose && s.open != nil && s.open.Number == p.Number:
		s.open = nil
	case step.Kind == ledger.StepFinish && mine && s.stage == ledger.HandoverFollowing:
		return stepIgnored
	case step.Kind == ledger.StepFinish && mine:
		s.handover, s.stage = nil, 0
	case step.Kind == ledger.StepSplit && (!mine || s.stage != ledger.HandoverSplit):
		if !mine || !s.canSplit(step.Voters) {
			return stepIgnored
		}
		s.stage = ledger.HandoverSplit
		s.logSplit(s.handover.Split, step.Voters)
	}
	return stepDone
}

// verdictForPlan returns stepDone if a plan can create the next version of the table, and otherwise
// the result that rejects it.
func (s *refShard) verdictForPlan(p ledger.Plan) verdict {
	if p.Version != s.smap.Version()+1 {
		return verdict{code: ledger.ResultWrongShard}
	}
	if _, err := s.smap.Split(p.Split); err != nil {
		return stepIgnored
	}
	return stepDone
}

// carriedOut reports whether the placement table already includes a plan's split.
func (s *refShard) carriedOut(p ledger.Plan) bool {
	split, since, ok := s.smap.Origin(p.Split.Child)
	return ok && since == p.Version && split.Same(p.Split)
}

// openPlan models StepOpen. Only the first shard opens plans, and only one plan at a time.
func (s *refShard) openPlan(p ledger.Plan) verdict {
	switch {
	case s.id != slices.Min(s.smap.Shards()):
		return stepIgnored
	case s.open != nil && s.open.Version == p.Version && s.open.Split.Same(p.Split):
		return stepDone
	case s.open != nil:
		return stepRefused(ledger.ReasonFull)
	case s.verdictForPlan(p) == stepDone:
		p.Number = uint32(len(s.plans)) + 1
		s.plans, s.open = append(s.plans, p), &p
	}
	return s.verdictForPlan(p)
}

// acceptPlan models StepAccept, with which the parent begins to work on a plan.
func (s *refShard) acceptPlan(p ledger.Plan) verdict {
	switch {
	case p.Split.Parent != s.id:
		return stepIgnored
	case s.carriedOut(p):
		return stepDone
	case p.Number <= s.lastCancelledPlan:
		return stepRefused(ledger.ReasonCancelled)
	case s.handover != nil && s.handover.Number == p.Number:
		return stepDone
	case s.handover != nil:
		return stepRefused(ledger.ReasonFull)
	case s.verdictForPlan(p) == stepDone:
		s.handover, s.stage = &p, ledger.HandoverFollowing
	}
	return s.verdictForPlan(p)
}

// cancelPlan models StepCancel. The parent refuses it once the split has happened.
func (s *refShard) cancelPlan(p ledger.Plan) verdict {
	switch {
	case p.Split.Parent != s.id:
		return stepIgnored
	case s.carriedOut(p):
		return stepRefused(ledger.ReasonMoved)
	}
	s.lastCancelledPlan = max(s.lastCancelledPlan, p.Number)
	if s.stage == ledger.HandoverFollowing && s.handover.Number <= s.lastCancelledPlan {
		s.stage = ledger.HandoverCancelled
	}
	return stepDone
}

// canSplit reports whether the accepted plan can be carried out, with one learner on each of its
// servers.
func (s *refShard) canSplit(voters []uint64) bool {
	return s.stage == ledger.HandoverFollowing && s.verdictForPlan(*s.handover) == stepDone &&
		slices.EqualFunc(voters, s.handover.Split.Servers, func(id uint64, on shard.Server) bool {
			// The upper 32 bits of a Raft id are the server's number.
			return id>>32 == uint64(on.ID) && slices.Contains(s.members.Learners, id)
		})
}

// logTable models StepTable, which adds the splits of other shards to this shard's placement table.
func (s *refShard) logTable(splits []shard.Split) verdict {
	if _, err := s.smap.Extend(splits); err != nil {
		return stepRefused(ledger.ReasonSettings)
	}
	added := splits[min(len(splits), len(s.smap.Splits())):]
	if slices.ContainsFunc(added, func(split shard.Split) bool { return split.Parent == s.id }) {
		return stepRefused(ledger.ReasonMoved)
	}
	for _, split := range added {
		s.logSplit(split, nil)
	}
	return stepDone
}

// logSplit advances to the next version of the table, which voids a running audit and closes the
// plan for that version. If this shard is the parent, the model becomes one side of the split.
func (s *refShard) logSplit(split shard.Split, voters []uint64) {
	s.endWithholding()
	next, _ := s.smap.Split(split)
	s.rows++
	if s.open != nil && s.open.Version <= next.Version() {
		s.open = nil
	}
	if split.Parent != s.id {
		s.smap = next
		return
	}
	// Undo all reservations under the old table. They are made again under the new one below.
	onBank := map[*refOutcome]bool{} // the votes with a pending amount on a company account
	for _, o := range s.votes {      // order does not matter: sums
		onBank[o] = s.reserveVote(o, -1)
	}
	child := slices.Contains(s.lineage, split.Child)
	if child {
		s.id, s.allocated = split.Child, 0
		s.refPlacement = refPlacement{lineage: s.lineage, metadataCopies: s.metadataCopies, members: ledger.Members{Voters: voters}}
	} else {
		s.rows++ // the row that marks the parent's side
	}
	s.smap = next
	s.dropMovedAccounts(child)
	// Reserve again under the new table. A vote gets new rows (ledger.RowMoved) if it affects a
	// company account on this side, or did so on the parent. This side then forgets the refunds and
	// votes that concern only the other side.
	for row, o := range s.votes { // order does not matter: sums
		if now := s.reserveVote(o, +1); now || !child && onBank[o] {
			s.rows += uint64(len(o.op.WithoutText()))
		}
		if payment, ok := o.op.RefundOf(); ok && len(s.keptLegs(o.op)) == 0 {
			s.refunds[payment] = slices.DeleteFunc(s.refunds[payment], func(r *refOutcome) bool { return r == o })
		}
		if _, mine, _, _ := s.effects(o.op); mine == 0 {
			delete(s.votes, row)
			s.leaveMovedTombstone(o.op.ID(), o.digest)
		}
	}
}

// reserveVote adds a vote's amounts to the pending amounts on this shard, or subtracts them if sign
// is -1. It reports whether a company account is affected.
func (s *refShard) reserveVote(o *refOutcome, sign int64) (onBank bool) {
	effects, _, _, _ := s.effects(o.op)
	for _, h := range effects {
		h.account.preparedCount += int(sign)
		h.reserve(sign)
		onBank = onBank || h.account.bank
	}
	return onBank
}

// dropMovedAccounts drops the accounts, names and holds that belong to the other side of a split.
// The shares of company accounts stay with the parent.
func (s *refShard) dropMovedAccounts(child bool) {
	moved := func(a shard.Account) bool {
		home, _ := s.smap.Shard(a)
		return a.OfBank() && child || !a.OfBank() && home != s.id
	}
	for key, a := range s.accounts { // order does not matter
		if moved(key.account) {
			delete(s.accounts, key)
			if a.metadata != "" {
				s.metadataCopies[key.account] = true
			}
		}
	}
	maps.DeleteFunc(s.names, func(_ string, a shard.Account) bool { return moved(a) }) // order does not matter
	for id, h := range s.holds {                                                       // order does not matter
		if moved(h.payerNumber) {
			delete(s.holds, id)
			s.leaveMovedTombstone(id, ledger.Digest{})
		}
	}
}

// leaveMovedTombstone replaces a vote or a hold that has moved to the other side with a tombstone.
// Its rows stay in this shard's history, with their text.
func (s *refShard) leaveMovedTombstone(id ledger.TransferID, digest ledger.Digest) {
	s.ids[id] = &refOutcome{state: ledger.Aborted, reason: ledger.ReasonMoved, digest: digest, op: s.ids[id].op, row: s.rows}
	s.rows++
}

// eraseCopy replays ChangeEraseMetadata.
func (s *refShard) eraseCopy(c ledger.Change) {
	a := shard.Account(binary.LittleEndian.Uint64(c[1:]))
	if _, ok := s.metadataCopies[a]; ok {
		s.metadataCopies[a] = false
		s.rows++
	}
}
