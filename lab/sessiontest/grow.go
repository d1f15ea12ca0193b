package sessiontest

import (
	"encoding/json"
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

// planSteps are the ledger's steps for those of a request.
var planSteps = map[string]ledger.StepKind{
	serverapi.GrowOpen: ledger.StepOpen, serverapi.GrowAccept: ledger.StepAccept, serverapi.GrowCancel: ledger.StepCancel, serverapi.GrowClose: ledger.StepClose,
}

// grow serves wire.AdminGrow, without certificates.
func (b *Bank) grow(s shard.ID, m *wire.AdminRequest, reply *wire.Reply) {
	var q serverapi.GrowRequest
	if err := json.Unmarshal(m.Body, &q); err != nil {
		answer(reply)(nil, err)
		return
	}
	p := ledger.Plan{Number: q.Plan.Number, Version: shard.Version(q.Plan.Version), Split: shard.Split{Parent: shard.ID(q.Plan.Parent), Child: shard.ID(q.Plan.Child)}}
	for _, server := range q.Plan.Servers {
		p.Split.Servers = append(p.Split.Servers, shard.Server{ID: shard.ServerID(server.ID), Addr: server.Addr})
	}
	if q.Step != serverapi.GrowStatus {
		switch res := b.step(s, ledger.Step{Kind: planSteps[q.Step], Plan: p}); {
		case res.Code == ledger.ResultWrongShard && p.Version > b.states[s].Version():
			reply.Status, reply.Table = wire.StatusWrongShard, b.table(s)
			return
		case res.Code != ledger.ResultChanged:
			answer(reply)(nil, fmt.Errorf("%s refused the step %s: %s, %s", s, q.Step, res.Code, res.Reason))
			return
		}
	}
	state := serverapi.GrowReply{Version: uint32(b.states[s].Version()), Phase: b.phase(s, p)}
	if state.Phase != "" {
		state.Plan = &q.Plan
	}
	if open, ok := b.states[s].OpenPlan(); ok {
		state.Open = &serverapi.Plan{Number: open.Number, Version: uint32(open.Version), Parent: int(open.Split.Parent), Child: int(open.Split.Child)}
		for _, server := range open.Split.Servers {
			state.Open.Servers = append(state.Open.Servers, serverapi.PlanServer{ID: int(server.ID), Addr: server.Addr})
		}
	}
	answer(reply)(state, nil)
	b.advance(s)
}

// phase returns how far a shard is with a plan, as its parent.
func (b *Bank) phase(s shard.ID, p ledger.Plan) string {
	st := b.states[s]
	h, _ := st.Handover()
	made, _, ok := st.Table().Origin(p.Split.Child)
	switch same := h.Plan.Split.Same(p.Split); {
	case p.Split.Parent != s:
	case same && h.Stage == ledger.HandoverSplit:
		return serverapi.GrowHandover
	case ok && made.Same(p.Split):
		return serverapi.GrowDone
	case st.PlanCancelled(p.Number):
		return serverapi.GrowCancelled
	case same && h.Stage == ledger.HandoverFollowing:
		return serverapi.GrowLearning
	}
	return ""
}

// advance takes a parent's handover one stage further. It happens after every wire.AdminGrow.
func (b *Bank) advance(s shard.ID) {
	switch h, ok := b.states[s].Handover(); {
	case !ok, h.Stage == ledger.HandoverFollowing && b.LearnersDown:
	case h.Stage == ledger.HandoverFollowing:
		b.logSplit(h.Plan)
	default:
		b.mustStep(s, ledger.Step{Kind: ledger.StepFinish, Plan: h.Plan})
	}
}

// splitStatus is the part of a leader's status that describes its unfinished split.
func (b *Bank) splitStatus(s shard.ID) *serverapi.SplitStatus {
	h, _ := b.states[s].Handover()
	if h.Stage != ledger.HandoverFollowing {
		return nil
	}
	status := &serverapi.SplitStatus{Parent: int(s), Child: int(h.Plan.Split.Child), Stage: serverapi.SplitCopying}
	for _, server := range h.Plan.Split.Servers {
		status.Learners = append(status.Learners, serverapi.LearnerStatus{Server: int(server.ID), Addr: server.Addr, Phase: "waiting"})
	}
	return status
}
