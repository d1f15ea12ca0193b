package replica

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

func growRequest(step string, p *serverapi.Plan) *wire.AdminRequest {
	body, _ := json.Marshal(serverapi.GrowRequest{Step: step, Plan: *p})
	return &wire.AdminRequest{Kind: wire.AdminGrow, Body: body}
}

// step requests a step of a split, which must succeed.
func (b *bank) step(on shard.ID, step string, p *serverapi.Plan) (reply serverapi.GrowReply) {
	b.t.Helper()
	b.admin(b.leader(on), wire.AdminGrow, serverapi.GrowRequest{Step: step, Plan: *p}, &reply)
	return reply
}

// wantRefusal requests a step of a split, which must be refused.
func (b *bank) wantRefusal(on shard.ID, step string, p *serverapi.Plan, status wire.Status, words string) {
	b.t.Helper()
	if r := b.ask(b.leader(on), growRequest(step, p)); r.Status != status || !strings.Contains(r.Text, words) {
		b.t.Errorf("%s on %s: status %d %q, want %d %q", step, on, r.Status, r.Text, status, words)
	}
}

// nextPlan proposes a split of a shard onto three servers.
func (b *bank) nextPlan(parent shard.ID) *serverapi.Plan {
	return describePlan(ledger.Plan{Version: b.topology.Version() + 1, Split: b.topology.NextSplit(parent, "a", "b", "c")}, nil)
}

// beginSplit has a plan opened and accepted, and starts the new servers.
func (b *bank) beginSplit(parent shard.ID) *serverapi.Plan {
	b.t.Helper()
	open := b.step(1, serverapi.GrowOpen, b.nextPlan(parent)).Open
	b.step(parent, serverapi.GrowAccept, open)
	p, _ := planOf(open)
	var err error
	if b.topology, err = b.topology.Grow(p.Split); err != nil {
		b.t.Fatal(err)
	}
	for _, s := range p.Split.Servers {
		b.logs[s.ID] = newMemoryLog(b.members(parent))
		b.start(s.ID)
	}
	return open
}

// until ticks until a condition holds.
func (b *bank) until(what string, ticks int, ok func() bool) {
	b.t.Helper()
	for ; !ok(); ticks-- {
		if ticks == 0 {
			b.t.Fatalf("still waiting until %s", what)
		}
		b.tick(1)
	}
}

// endSplit waits until the handover is over, and routes by the new table from then on.
func (b *bank) endSplit(parent shard.ID) {
	b.t.Helper()
	b.until("the handover is over", 200, func() bool {
		if b.leader(parent) == 0 {
			return false
		}
		r := b.replicas[b.leader(parent)]
		_, open := r.state.Handover()
		return !open && r.smap.Version() == b.topology.Version()
	})
	b.version = b.topology.Version()
}

func (b *bank) split(parent shard.ID) {
	b.t.Helper()
	b.beginSplit(parent)
	b.endSplit(parent)
}

func (b *bank) versionOf(id shard.ID) shard.Version { return b.replicas[b.leader(id)].smap.Version() }

func TestPlanGoesThroughItsPhases(t *testing.T) {
	b := newBank(t).boot()
	asked := b.nextPlan(2)
	open := b.step(1, serverapi.GrowOpen, asked).Open
	applied, _ := b.replicas[b.leader(1)].state.Applied()
	if again := b.step(1, serverapi.GrowOpen, asked).Open; again.Number != 1 || !slices.Equal(again.Certificate, open.Certificate) {
		t.Errorf("opened again as %+v, first as %+v", again, open)
	}
	if now, _ := b.replicas[b.leader(1)].state.Applied(); now != applied {
		t.Errorf("a repeated step wrote %d entries", now-applied)
	}
	if r := b.step(2, serverapi.GrowAccept, open); r.Phase != serverapi.GrowLearning {
		t.Errorf("after accept: %+v", r)
	}
	b.beginSplit(2)
	phases := []string{serverapi.GrowLearning}
	b.until("the split is done", 200, func() bool {
		phases = slices.Compact(append(phases, b.step(2, serverapi.GrowStatus, open).Phase))
		return slices.Contains(phases, serverapi.GrowDone)
	})
	if !slices.Equal(phases, []string{serverapi.GrowLearning, serverapi.GrowHandover, serverapi.GrowDone}) {
		t.Errorf("phases %v, want learning, handover and done", phases)
	}
	if r := b.step(1, serverapi.GrowOpen, asked); r.Open != nil || r.Version != 2 {
		t.Errorf("a finished split was opened again: %+v", r)
	}
	if r := b.step(2, serverapi.GrowAccept, open); r.Phase != serverapi.GrowDone {
		t.Errorf("a finished split was accepted again: %+v", r)
	}
	b.wantRefusal(2, serverapi.GrowCancel, open, wire.StatusBadRequest, "already happened")
	asked.Parent = 3
	b.wantRefusal(1, serverapi.GrowOpen, asked, wire.StatusBadRequest, "the bank has grown")
}

// TestOnePlanAtATime: two plans for one version would give the bank two different tables.
func TestOnePlanAtATime(t *testing.T) {
	b := newBank(t).boot()
	first := b.call(b.leader(1), growRequest(serverapi.GrowOpen, b.nextPlan(2)))
	second := b.call(b.leader(1), growRequest(serverapi.GrowOpen, b.nextPlan(3))) // it passes the leader's check too
	b.tick(2)
	if b.onlyReply(first).Status != wire.StatusOK || b.onlyReply(second).Status != wire.StatusBusy {
		t.Errorf("two plans at once: %+v and %+v", b.onlyReply(first), b.onlyReply(second))
	}
	b.wantRefusal(1, serverapi.GrowOpen, b.nextPlan(3), wire.StatusBadRequest, "C4 from C2 (servers 10, 11, 12) is under way")
}

// TestPlansNeedCertificates: a client can neither make up a plan nor close one that may still be carried out.
func TestPlansNeedCertificates(t *testing.T) {
	b := newBank(t).boot()
	open := b.step(1, serverapi.GrowOpen, b.nextPlan(2)).Open
	for _, change := range []func(*serverapi.Plan){
		func(p *serverapi.Plan) { p.Certificate = nil },
		func(p *serverapi.Plan) { p.Number++ },
		func(p *serverapi.Plan) { p.Version++ },
		func(p *serverapi.Plan) { p.Parent++ },
		func(p *serverapi.Plan) { p.Servers[0].Addr = "elsewhere:1" },
	} {
		p := *open
		p.Servers = slices.Clone(p.Servers)
		change(&p)
		b.wantRefusal(shard.ID(p.Parent), serverapi.GrowAccept, &p, wire.StatusBadRequest, "no valid certificate")
		b.wantRefusal(shard.ID(p.Parent), serverapi.GrowCancel, &p, wire.StatusBadRequest, "no valid certificate")
	}
	b.wantRefusal(1, serverapi.GrowClose, open, wire.StatusBadRequest, "no valid certificate")
	b.wantRefusal(3, serverapi.GrowAccept, open, wire.StatusBadRequest, "this step is for C2")
	b.wantRefusal(3, serverapi.GrowCancel, open, wire.StatusBadRequest, "this step is for C2")

	// A shard that has cancelled a higher number certifies nothing about another shard's plan.
	b.step(1, serverapi.GrowClose, b.step(2, serverapi.GrowCancel, open).Plan)
	b.step(3, serverapi.GrowCancel, b.step(1, serverapi.GrowOpen, b.nextPlan(3)).Open)
	if r := b.step(3, serverapi.GrowStatus, open); r.Plan != nil {
		t.Errorf("C3 speaks for the plan of C2: %+v", r.Plan)
	}
}

// TestCancelledPlanStaysCancelled replays the certificates of a plan that its parent never accepted.
func TestCancelledPlanStaysCancelled(t *testing.T) {
	b := newBank(t).boot()
	old := b.step(1, serverapi.GrowOpen, b.nextPlan(2)).Open
	cancelled := b.step(2, serverapi.GrowCancel, old)
	if r := b.step(1, serverapi.GrowClose, cancelled.Plan); cancelled.Phase != serverapi.GrowCancelled || r.Open != nil {
		t.Fatalf("cancel: %+v, close: %+v", cancelled, r)
	}
	open := b.beginSplit(3)
	b.wantRefusal(2, serverapi.GrowAccept, old, wire.StatusBadRequest, "plan 1 was cancelled")
	if r := b.step(1, serverapi.GrowClose, cancelled.Plan); open.Number != 2 || r.Open == nil || r.Open.Number != 2 {
		t.Errorf("the certificate of plan 1 closed plan %d: %+v", open.Number, r)
	}
	b.endSplit(3)
	b.wantConsistent()
}

func TestImpossiblePlansAreRefused(t *testing.T) {
	b := newBank(t).boot()
	for _, x := range []struct {
		change func(*serverapi.Plan)
		words  string
	}{
		{func(p *serverapi.Plan) { p.Parent = 7 }, "no such cluster"},
		{func(p *serverapi.Plan) { p.Parent = -1 }, "out of range"},
		{func(p *serverapi.Plan) { p.Child = 3 }, "must have a higher number"},
		{func(p *serverapi.Plan) { p.Servers = p.Servers[:2] }, "C4"},
		{func(p *serverapi.Plan) { p.Servers[0].ID = 9 }, "server 9"},
		{func(p *serverapi.Plan) { p.Servers[0].Addr = "127.0.0.1:9001" }, "127.0.0.1:9001"},
	} {
		p := b.nextPlan(2)
		x.change(p)
		b.wantRefusal(1, serverapi.GrowOpen, p, wire.StatusBadRequest, x.words)
	}
	b.wantRefusal(2, serverapi.GrowOpen, b.nextPlan(2), wire.StatusBadRequest, "this step is for C1")
	b.wantRefusal(1, "shrink", b.nextPlan(2), wire.StatusBadRequest, "unknown step")
	if r := b.step(1, serverapi.GrowStatus, &serverapi.Plan{}); r.Open != nil {
		t.Errorf("a refused plan is open: %+v", r.Open)
	}

	replaced := 4 + (b.leader(2)-3)%3 // a follower
	b.kill(replaced)
	b.until("the old server is removed", 100, func() bool {
		b.bus = append(b.bus, envelope{replaced, b.leader(2), &wire.Probe{Shard: 2, Server: replaced, Incarnation: 7, State: wire.ReplicaJoining}})
		b.admin(b.leader(2), wire.AdminReplace, serverapi.ReplaceRequest{Server: int(replaced), Attempt: 1, Force: true}, &serverapi.ReplaceReply{})
		return b.replicas[b.leader(2)].replacing() != 0
	})
	b.wantRefusal(2, serverapi.GrowAccept, b.step(1, serverapi.GrowOpen, b.nextPlan(2)).Open, wire.StatusBadRequest, "raftbank replace "+replaced.String())
}

func TestPlansAndTablesNeedTheLevel(t *testing.T) {
	b := newBank(t)
	b.startFromOldLogs(1)
	b.waitLeaders(1)
	b.wantRefusal(1, serverapi.GrowOpen, b.nextPlan(1), wire.StatusBadRequest, "raftbank upgrade finish")
	table := b.keys.SignTable([]shard.Split{b.topology.NextSplit(2, "a")})
	if r := b.ask(b.leader(1), &wire.TableRequest{Table: table}); r.Status != wire.StatusNotReady {
		t.Errorf("a table below the level: %+v", r)
	}
}

// TestParentNeedsThePreviousTable: C3 has not heard of the first split when it is to be split itself.
func TestParentNeedsThePreviousTable(t *testing.T) {
	b := newBank(t).boot()
	b.keepTablesFrom(3)
	b.split(1)
	open := b.step(1, serverapi.GrowOpen, b.nextPlan(3)).Open
	b.wantRefusal(3, serverapi.GrowAccept, open, wire.StatusWrongShard, "C3 has version 1")
	b.ask(b.leader(3), &wire.TableRequest{Table: b.ask(b.leader(1), &wire.TableRequest{}).Table})
	if r := b.step(3, serverapi.GrowAccept, open); r.Phase != serverapi.GrowLearning {
		t.Errorf("with the table: %+v", r)
	}
}

// TestSplitWaitsForGreetings: a silent cluster may know of entries that the parent has lost.
func TestSplitWaitsForGreetings(t *testing.T) {
	b := newBank(t).boot()
	b.cutOff(3, true)
	deposed := b.leader(1)
	b.kill(deposed)
	b.waitLeaders(1)
	b.start(deposed)
	b.beginSplit(1)
	b.tick(100)
	split := b.replicas[b.leader(1)].placementMetrics().Split
	if b.versionOf(1) != 1 || split.Learners[0].Note != "caught up, but the new leader of C1 is waiting for an answer from C3" {
		t.Fatalf("version %d, status %+v", b.versionOf(1), split)
	}
	b.cutOff(3, false)
	b.endSplit(1)
}
