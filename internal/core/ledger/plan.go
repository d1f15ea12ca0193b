package ledger

import (
	"encoding/binary"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// Plan is the intention to split a shard. The first shard opens one plan at a time, so two splits
// never compete for a version of the table. The number of a cancelled plan is never reused, but its
// version goes to the next plan.
type Plan struct {
	Number  uint32        // from 1 on, given out by the first shard
	Version shard.Version // of the table that the split will make
	Split   shard.Split
}

// StepKind says what a Step does. The numbers are part of the log format.
type StepKind uint8

// Kinds of steps, with the fields of Step that each uses.
const (
	StepTable  StepKind = 1 + iota // any shard logs a newer table: Splits
	StepOpen                       // the first shard opens a plan: Plan.Version, Plan.Split
	StepClose                      // the first shard closes a cancelled plan: Plan.Number
	StepAccept                     // the parent begins the handover: Plan
	StepCancel                     // the parent promises never to carry out a plan: Plan
	StepSplit                      // SPLIT, the only item of its entry: Plan.Number, Voters
	StepFinish                     // the parent has removed the learners: Plan.Number
)

// Step is one item of CmdPlacement. The leader has verified its certificate, if it needs one. A step
// that is repeated gets ResultChanged again.
type Step struct {
	Kind   StepKind
	Plan   Plan
	Splits []shard.Split // all since the bank was founded
	Voters []uint64      // raft ids of the child, one for each of its servers, ascending
}

// HandoverStage says what a parent's leader has to do for a plan.
type HandoverStage uint8

// Stages of a handover. StepFinish ends the last two.
const (
	HandoverFollowing HandoverStage = 1 + iota // add the learners, then log SPLIT
	HandoverSplit                              // feed the learners until the child has a leader, then remove them
	HandoverCancelled                          // remove the learners
)

// Handover is a plan that the parent has accepted and not finished.
type Handover struct {
	Plan  Plan
	Stage HandoverStage
	// Entry and Voters are those of the SPLIT, in HandoverSplit.
	Entry  EntryID
	Voters []uint64
}

// plans is what a shard knows of plans.
type plans struct {
	opened uint32 // first shard: the highest number given out
	open   Plan   // first shard; none if its Number is 0
	// cancelled is the highest plan number that this shard has cancelled. Plans with lower numbers
	// were closed before that plan was opened, so the shard refuses them too.
	cancelled uint32
	handover  Handover // none if its Stage is 0
	founders  []uint64 // child: the voters of the SPLIT that made it
}

// OpenPlan returns the plan that is open on the first shard.
func (s *State) OpenPlan() (Plan, bool) { return s.plans.open, s.plans.open.Number != 0 }

// Handover returns the plan on which this shard is working as the parent. The caller must not
// change its slices.
func (s *State) Handover() (Handover, bool) { return s.plans.handover, s.plans.handover.Stage != 0 }

// PlanCancelled reports whether this shard will never accept the plan with a number.
func (s *State) PlanCancelled(number uint32) bool { return number != 0 && number <= s.plans.cancelled }

func (s *State) applyStep(step *Step) Result {
	if s.genesis == nil || s.marks.Level < LevelFacts {
		return Result{Code: ResultNoEffect, Reason: ReasonSettings}
	}
	p := &step.Plan
	switch step.Kind {
	case StepTable:
		return s.applyTable(step.Splits)
	case StepOpen:
		return s.openPlan(*p)
	case StepClose:
		return s.closePlan(p.Number)
	case StepAccept:
		return s.acceptPlan(p)
	case StepCancel:
		return s.cancelPlan(p)
	case StepSplit:
		return s.applySplit(p.Number, step.Voters)
	case StepFinish:
		return s.finishHandover(p.Number)
	}
	panic("unreachable: step kind")
}

func planChanged(number uint32) Result { return Result{Code: ResultChanged, Epoch: number} }

// checkPlan returns ResultChanged if the plan's split can make the next version of the table.
func (s *State) checkPlan(p *Plan) Result {
	if p.Version != s.Version()+1 {
		return Result{Code: ResultWrongShard}
	}
	if _, err := s.placement.table.Split(p.Split); err != nil || !validServers(p.Split.Servers) {
		return Result{Code: ResultNoEffect}
	}
	return planChanged(p.Number)
}

// validServers reports whether there are servers, in the order of their ids.
func validServers(servers []shard.Server) bool {
	for i := 1; i < len(servers); i++ {
		if servers[i-1].ID >= servers[i].ID {
			return false
		}
	}
	return len(servers) > 0
}

// CarriedOut reports whether a table has the plan's split.
func (p Plan) CarriedOut(table shard.Map) bool {
	split, since, ok := table.Origin(p.Split.Child)
	return ok && since == p.Version && split.Same(p.Split)
}

func (s *State) openPlan(p Plan) Result {
	open, isOpen := s.OpenPlan()
	p.Number = s.plans.opened + 1
	switch {
	case !s.isFirstShard() || p.Number == 0:
		return Result{Code: ResultNoEffect}
	case isOpen && open.Version == p.Version && open.Split.Same(p.Split):
		return planChanged(open.Number)
	case isOpen:
		return Result{Code: ResultConflict, Reason: ReasonFull, Epoch: open.Number}
	}
	res := s.checkPlan(&p)
	if res.Code == ResultChanged {
		s.plans.opened, s.plans.open = p.Number, p
	}
	return res
}

func (s *State) closePlan(number uint32) Result {
	if number == 0 || number > s.plans.opened {
		return Result{Code: ResultNoEffect}
	}
	if number == s.plans.open.Number {
		s.plans.open = Plan{}
	}
	return planChanged(number)
}

func (s *State) acceptPlan(p *Plan) Result {
	h := &s.plans.handover
	switch {
	case p.Number == 0 || p.Split.Parent != s.shard:
		return Result{Code: ResultNoEffect}
	case p.CarriedOut(s.Table()):
		return planChanged(p.Number)
	case s.PlanCancelled(p.Number):
		return Result{Code: ResultConflict, Reason: ReasonCancelled}
	case h.Plan.Number == p.Number:
		return planChanged(p.Number)
	case h.Stage != 0:
		return Result{Code: ResultConflict, Reason: ReasonFull, Epoch: h.Plan.Number}
	}
	res := s.checkPlan(p)
	if res.Code == ResultChanged {
		*h = Handover{Plan: *p, Stage: HandoverFollowing}
	}
	return res
}

func (s *State) cancelPlan(p *Plan) Result {
	switch {
	case p.Number == 0 || p.Split.Parent != s.shard:
		return Result{Code: ResultNoEffect}
	case p.CarriedOut(s.Table()):
		return Result{Code: ResultConflict, Reason: ReasonMoved}
	}
	s.plans.cancelled = max(s.plans.cancelled, p.Number)
	if h := &s.plans.handover; h.Stage == HandoverFollowing && s.PlanCancelled(h.Plan.Number) {
		h.Stage = HandoverCancelled
	}
	return planChanged(p.Number)
}

// applySplit carries out the accepted plan. A new server of the child continues as that shard.
func (s *State) applySplit(number uint32, voters []uint64) Result {
	h, parent := &s.plans.handover, s.shard
	servers := h.Plan.Split.Servers
	switch {
	case h.Plan.Number != number:
		return Result{Code: ResultNoEffect}
	case h.Stage == HandoverSplit:
		return planChanged(number)
	case h.Stage != HandoverFollowing || s.checkPlan(&h.Plan).Code != ResultChanged:
		return Result{Code: ResultNoEffect}
	case !s.scratch.alone || !slices.EqualFunc(voters, servers, runsOn) || !s.areLearners(voters):
		return Result{Code: ResultNoEffect}
	}
	h.Stage = HandoverSplit
	h.Entry = EntryID{Index: s.index, Term: s.term}
	h.Voters = slices.Clone(voters)
	s.logSplit(h.Plan.Split)
	if s.shard != parent {
		s.members, s.plans = s.childMembers(voters, servers), plans{founders: h.Voters}
	}
	return planChanged(number)
}

// IsSplitEntry reports whether an encoded entry is a SPLIT. It decodes no other kind of command.
func IsSplitEntry(data []byte) bool {
	if len(data) <= entryHeaderSize || CommandKind(data[entryHeaderSize]&^commandVersioned) != CmdPlacement {
		return false
	}
	e, err := DecodeEntry(data)
	return err == nil && len(e.Commands) == 1 && len(e.Commands[0].Steps) == 1 && e.Commands[0].Steps[0].Kind == StepSplit
}

func (s *State) areLearners(ids []uint64) bool {
	m, _ := s.Members()
	return !slices.ContainsFunc(ids, func(id uint64) bool { return !slices.Contains(m.Learners, id) })
}

// runsOn reports whether a raft id is an incarnation of a server.
func runsOn(id uint64, server shard.Server) bool { return id>>32 == uint64(server.ID) }

// childMembers returns the child's first membership. Earlier incarnations of its servers stay
// removed.
func (s *State) childMembers(voters []uint64, servers []shard.Server) *Members {
	parent, _ := s.Members()
	return &Members{Voters: slices.Clone(voters), Removed: slices.DeleteFunc(parent.Removed, func(id uint64) bool {
		return !slices.ContainsFunc(servers, func(server shard.Server) bool { return runsOn(id, server) })
	})}
}

func (s *State) finishHandover(number uint32) Result {
	if h := &s.plans.handover; h.Plan.Number == number {
		if h.Stage == HandoverFollowing {
			return Result{Code: ResultNoEffect}
		}
		*h = Handover{}
	}
	return planChanged(number)
}

// stepSize is the least size in bytes of an encoded Step.
const stepSize = 1 + 4 + 4 + splitSize + 4 + 4

// AppendTo encodes number 4, version 4, and the split as AppendSplits does.
func (p Plan) AppendTo(b []byte) []byte {
	return appendSplit(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(b, p.Number), uint32(p.Version)), p.Split)
}

// readPlan reads what Plan.AppendTo wrote.
func readPlan(r *codec.Reader) Plan {
	return Plan{Number: r.Uint32(), Version: shard.Version(r.Uint32()), Split: readSplit(r)}
}

// appendTo encodes kind 1, plan, splits, number of voters 4, voters 8 each.
func (s *Step) appendTo(b []byte) []byte {
	return appendRaftIDs(AppendSplits(s.Plan.AppendTo(append(b, byte(s.Kind))), s.Splits), s.Voters)
}

func readStep(r *codec.Reader) Step {
	kind := StepKind(r.Byte())
	if kind == 0 {
		r.Invalid("step has no kind")
	} else if kind > StepFinish {
		r.Fail(unknownKind("step kind", uint8(kind)))
	}
	return Step{Kind: kind, Plan: readPlan(r), Splits: readSplits(r), Voters: readRaftIDs(r)}
}

func (p *plans) empty() bool {
	return p.opened == 0 && p.cancelled == 0 && p.handover.Stage == 0 && len(p.founders) == 0
}

// appendTo encodes opened 4, the open plan, cancelled 4, the handover (plan, stage 1, entry 16,
// voters), founders.
func (p *plans) appendTo(b []byte) []byte {
	b = p.open.AppendTo(binary.LittleEndian.AppendUint32(b, p.opened))
	b = p.handover.Plan.AppendTo(binary.LittleEndian.AppendUint32(b, p.cancelled))
	b = appendRaftIDs(p.handover.Entry.appendTo(append(b, byte(p.handover.Stage))), p.handover.Voters)
	return appendRaftIDs(b, p.founders)
}

func (p *plans) decode(r *codec.Reader) {
	p.opened = r.Uint32()
	p.open = readPlan(r)
	p.cancelled = r.Uint32()
	p.handover = Handover{Plan: readPlan(r), Stage: HandoverStage(r.Byte()), Entry: readEntryID(r), Voters: readRaftIDs(r)}
	p.founders = readRaftIDs(r)
	if h := &p.handover; p.open.Number > p.opened || h.Stage > HandoverCancelled || (h.Stage == 0) != (h.Plan.Number == 0) {
		r.Invalid("invalid plan")
	}
}
