package replica

import (
	"fmt"
	"math"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
)

// A plan is a proposed split of one shard, the parent. The bank's first shard opens one plan at a
// time, and the parent accepts or cancels it. A client carries the certificates between the two
// shards (docs/internals/protocol/splits.md; models/plan.pml).

// grow serves wire.AdminGrow. Every step first checks the state at a read index, so repeating a
// step that has been applied writes nothing.
func (r *Replica) grow(c call, m *wire.AdminRequest) {
	q, err := view.Decode[serverapi.GrowRequest](m.Body)
	if err != nil {
		r.answerWith(c, nil, err)
		return
	}
	p, ok := planOf(&q.Plan)
	if !ok {
		r.refusePlan(c, "invalid plan: the number of a cluster or a server is out of range")
		return
	}
	if !r.serving(c) || !r.leading(c) || !r.canQueueRead(c) {
		return
	}
	r.reads.addUnversioned(c, func() {
		switch {
		case !r.initialized(c):
		case q.Step == serverapi.GrowStatus:
			r.answerPlan(c, p)
		case !r.atLevel(c, ledger.LevelFacts) || !r.hasCapacity(c, 0):
		case q.Step == serverapi.GrowOpen:
			r.openPlan(c, p)
		case q.Step == serverapi.GrowAccept:
			r.acceptPlan(c, p, q.Plan.Certificate)
		case q.Step == serverapi.GrowCancel:
			r.cancelPlan(c, p, q.Plan.Certificate)
		case q.Step == serverapi.GrowClose:
			r.closePlan(c, p, q.Plan.Certificate)
		default:
			r.refusePlan(c, "unknown step %q", q.Step)
		}
	})
}

func (r *Replica) refusePlan(c call, format string, args ...any) {
	r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf(format, args...))
}

func (r *Replica) openPlan(c call, p ledger.Plan) {
	open, isOpen := r.state.OpenPlan()
	switch {
	case !r.isShard(c, r.smap.First()):
	case p.CarriedOut(r.smap), isOpen && open.Version == p.Version && open.Split.Same(p.Split):
		r.answerPlan(c, p)
	case p.Version > r.smap.Version()+1: // the caller's newer table may have closed the open plan
		r.wrongShard(c)
	case p.Version <= r.smap.Version():
		r.refusePlan(c, "cannot add %s: the bank has grown since it was planned, and its placement table has version %d", p.Split, r.smap.Version())
	case isOpen:
		r.refusePlan(c, "cannot add %s: the split of %s is under way; finish or cancel it first", p.Split, open.Split)
	default:
		if err := r.checkSplit(p.Split); err != nil {
			r.answerWith(c, nil, err)
			return
		}
		r.logPlan(c, ledger.StepOpen, p)
	}
}

// checkSplit returns an error if s cannot be the next split. Where the configuration has a server's
// address, it uses that one, because the logged address may be outdated.
func (r *Replica) checkSplit(s shard.Split) error {
	t, err := r.options.Topology.At(r.smap.Version()).Extend(r.smap.Splits())
	if err != nil { // the configuration lists a split that did not happen
		t, err = r.options.Topology.Founding().Extend(r.smap.Splits())
	}
	if err == nil {
		_, err = t.Grow(s)
	}
	return err
}

func (r *Replica) acceptPlan(c call, p ledger.Plan, certificate []byte) {
	h, busy := r.state.Handover()
	switch {
	case !r.certified(c, txn.PlanOpened, p, certificate) || !r.isShard(c, p.Split.Parent):
	case r.phaseOf(p) == serverapi.GrowCancelled:
		r.refusePlan(c, "cannot add %s: plan %d was cancelled", p.Split, p.Number)
	case r.phaseOf(p) != "":
		r.answerPlan(c, p)
	case p.Version > r.smap.Version()+1:
		r.wrongShard(c)
	case busy:
		r.busy(c, fmt.Sprintf("%s has not yet removed the learners of %s", r.options.Shard, h.Plan.Split.Child))
	case len(r.Group.Pending()) > 0:
		r.refusePlan(c, "cannot split %s while some of its added servers do not vote; run `raftbank add-servers finish` first", r.options.Shard)
	case r.replacing() != 0:
		r.refusePlan(c, "cannot split %s while one of its servers is being replaced; run `raftbank replace %s` first", r.options.Shard, r.replacing())
	default:
		r.logPlan(c, ledger.StepAccept, p)
	}
}

// replacing returns a server of this shard that is being replaced, and is therefore not a voter, or
// 0 if there is none.
func (r *Replica) replacing() shard.ServerID {
	m, changed := r.state.Members()
	for _, s := range r.directory.Servers(r.options.Shard) {
		if changed && !slices.ContainsFunc(m.Voters, func(id uint64) bool { return raftgroup.ServerOf(id) == s.ID }) {
			return s.ID
		}
	}
	return 0
}

// cancelPlan cancels a plan on its parent. It requires the first shard's certificate, because
// cancelling a plan number also rules out all lower ones.
func (r *Replica) cancelPlan(c call, p ledger.Plan, certificate []byte) {
	switch {
	case !r.certified(c, txn.PlanOpened, p, certificate) || !r.isShard(c, p.Split.Parent):
	case p.CarriedOut(r.smap):
		r.refusePlan(c, "cannot cancel the split of %s: it has already happened", p.Split)
	case r.state.PlanCancelled(p.Number):
		r.answerPlan(c, p)
	default:
		r.logPlan(c, ledger.StepCancel, p)
	}
}

func (r *Replica) closePlan(c call, p ledger.Plan, certificate []byte) {
	open, _ := r.state.OpenPlan()
	switch {
	case !r.certified(c, txn.PlanCancelled, p, certificate) || !r.isShard(c, r.smap.First()):
	case open.Number != p.Number:
		r.answerPlan(c, p)
	default:
		r.logPlan(c, ledger.StepClose, p)
	}
}

// certified reports whether certificate proves a fact about a plan, and rejects the request if not.
func (r *Replica) certified(c call, fact txn.PlanFact, p ledger.Plan, certificate []byte) bool {
	err := r.options.Keys.VerifyPlan(fact, p, certificate)
	if err != nil {
		r.refusePlan(c, "plan %d has no valid certificate for this step: %v", p.Number, err)
	}
	return err == nil
}

// isShard reports whether this is the shard id, and rejects the step if not.
func (r *Replica) isShard(c call, id shard.ID) bool {
	if id != r.options.Shard {
		r.refusePlan(c, "this step is for %s, but server %s belongs to %s", id, r.options.Server, r.options.Shard)
	}
	return id == r.options.Shard
}

// logPlan proposes a step and answers with the state after it. The ledger refuses a valid step only
// if another step got into the log since the read index. The reply is then BUSY, and the client's
// retry gets the precise reason.
func (r *Replica) logPlan(c call, kind ledger.StepKind, p ledger.Plan) {
	r.proposeStep(c, ledger.Step{Kind: kind, Plan: p}, func(res *ledger.Result) {
		switch res.Code {
		case ledger.ResultChanged:
			r.answerPlan(c, p)
		case ledger.ResultNoEffect:
			r.refusePlan(c, "invalid plan: %s", p.Split)
		default:
			r.busy(c, "another step of a split was logged first")
		}
	})
}

// phaseOf returns the phase of a plan on this shard, or "" if this shard is not its parent or has
// not seen it.
func (r *Replica) phaseOf(p ledger.Plan) string {
	h, _ := r.state.Handover()
	same := h.Plan.Version == p.Version && h.Plan.Split.Same(p.Split)
	switch {
	case p.Split.Parent != r.options.Shard:
	case same && h.Stage == ledger.HandoverSplit:
		return serverapi.GrowHandover
	case p.CarriedOut(r.smap):
		return serverapi.GrowDone
	case r.state.PlanCancelled(p.Number):
		return serverapi.GrowCancelled
	case same && h.Stage == ledger.HandoverFollowing:
		return serverapi.GrowLearning
	}
	return ""
}

// answerPlan replies with the applied state of the plan p. If p is empty, it describes the plan
// that this shard is carrying out.
func (r *Replica) answerPlan(c call, p ledger.Plan) {
	reply := &serverapi.GrowReply{Version: uint32(r.smap.Version())}
	if open, ok := r.state.OpenPlan(); ok {
		reply.Open = describePlan(open, r.options.Keys.SignPlan(txn.PlanOpened, open))
	}
	if h, ok := r.state.Handover(); ok && p.Split.Parent == 0 {
		p = h.Plan
	}
	if reply.Phase = r.phaseOf(p); reply.Phase != "" {
		reply.Plan = describePlan(p, nil)
	}
	if reply.Phase == serverapi.GrowCancelled {
		reply.Plan.Certificate = r.options.Keys.SignPlan(txn.PlanCancelled, p)
	}
	r.answerWith(c, reply, nil)
}

// planOf converts a request's plan. ok is false if a number does not fit its type.
func planOf(q *serverapi.Plan) (p ledger.Plan, ok bool) {
	numbers := []int{q.Parent, q.Child}
	p = ledger.Plan{Number: q.Number, Version: shard.Version(q.Version), Split: shard.Split{Parent: shard.ID(q.Parent), Child: shard.ID(q.Child)}}
	for _, s := range q.Servers {
		numbers = append(numbers, s.ID)
		p.Split.Servers = append(p.Split.Servers, shard.Server{ID: shard.ServerID(s.ID), Addr: s.Addr})
	}
	return p, slices.Min(numbers) >= 0 && int64(slices.Max(numbers)) <= math.MaxUint32
}

func describePlan(p ledger.Plan, certificate []byte) *serverapi.Plan {
	out := &serverapi.Plan{Number: p.Number, Version: uint32(p.Version), Parent: int(p.Split.Parent), Child: int(p.Split.Child), Certificate: certificate}
	for _, s := range p.Split.Servers {
		out.Servers = append(out.Servers, serverapi.PlanServer{ID: int(s.ID), Addr: s.Addr})
	}
	return out
}
