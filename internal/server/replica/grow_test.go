package replica

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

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
	r := b.ask(b.leader(on), growRequest(step, p))
	require.Equal(b.t, status, r.Status, "%s on %s", step, on)
	require.Contains(b.t, r.Text, words, "%s on %s", step, on)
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
	b.topology, err = b.topology.Grow(p.Split)
	require.NoError(b.t, err)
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
		require.NotZero(b.t, ticks, "still waiting until %s", what)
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

	// Opening the plan again returns the same certificate, and writes no entry.
	applied, _ := b.replicas[b.leader(1)].state.Applied()
	again := b.step(1, serverapi.GrowOpen, asked).Open
	require.Equal(t, uint32(1), again.Number)
	require.Equal(t, open.Certificate, again.Certificate)
	now, _ := b.replicas[b.leader(1)].state.Applied()
	require.Equal(t, applied, now)

	// Once the parent has accepted it, the plan goes through each phase in order.
	require.Equal(t, serverapi.GrowLearning, b.step(2, serverapi.GrowAccept, open).Phase, "after accept")
	b.beginSplit(2)
	phases := []string{serverapi.GrowLearning}
	b.until("the split is done", 200, func() bool {
		phases = slices.Compact(append(phases, b.step(2, serverapi.GrowStatus, open).Phase))
		return slices.Contains(phases, serverapi.GrowDone)
	})
	require.Equal(t, []string{serverapi.GrowLearning, serverapi.GrowHandover, serverapi.GrowDone}, phases)

	// A finished plan cannot be opened, accepted or cancelled again.
	r := b.step(1, serverapi.GrowOpen, asked)
	require.Nil(t, r.Open)
	require.Equal(t, uint32(2), r.Version)
	require.Equal(t, serverapi.GrowDone, b.step(2, serverapi.GrowAccept, open).Phase, "a finished split was accepted again")
	b.wantRefusal(2, serverapi.GrowCancel, open, wire.StatusBadRequest, "already happened")

	// Another plan for the same version is outdated.
	asked.Parent = 3
	b.wantRefusal(1, serverapi.GrowOpen, asked, wire.StatusBadRequest, "the bank has grown")
}

// TestOnePlanAtATime: two plans for one version would give the bank two different tables.
func TestOnePlanAtATime(t *testing.T) {
	b := newBank(t).boot()
	first := b.call(b.leader(1), growRequest(serverapi.GrowOpen, b.nextPlan(2)))
	second := b.call(b.leader(1), growRequest(serverapi.GrowOpen, b.nextPlan(3))) // it passes the leader's check too
	b.tick(2)
	require.Equal(t, wire.StatusOK, b.onlyReply(first).Status)
	require.Equal(t, wire.StatusBusy, b.onlyReply(second).Status)
	b.wantRefusal(1, serverapi.GrowOpen, b.nextPlan(3), wire.StatusBadRequest, "C4 from C2 (servers 10, 11, 12) is under way")
}

// TestPlansNeedCertificates: a client can neither make up a plan nor close one that may still be carried out.
func TestPlansNeedCertificates(t *testing.T) {
	b := newBank(t).boot()
	open := b.step(1, serverapi.GrowOpen, b.nextPlan(2)).Open

	// The parent refuses a plan that differs from the certified one.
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

	// The certificate does not close the plan, and is of no use on another shard.
	b.wantRefusal(1, serverapi.GrowClose, open, wire.StatusBadRequest, "no valid certificate")
	b.wantRefusal(3, serverapi.GrowAccept, open, wire.StatusBadRequest, "this step is for C2")
	b.wantRefusal(3, serverapi.GrowCancel, open, wire.StatusBadRequest, "this step is for C2")

	// A shard that has cancelled a higher number certifies nothing about another shard's plan.
	b.step(1, serverapi.GrowClose, b.step(2, serverapi.GrowCancel, open).Plan)
	b.step(3, serverapi.GrowCancel, b.step(1, serverapi.GrowOpen, b.nextPlan(3)).Open)
	require.Nil(t, b.step(3, serverapi.GrowStatus, open).Plan, "C3 speaks for the plan of C2")
}

// TestCancelledPlanStaysCancelled replays the certificates of a plan that its parent never accepted.
func TestCancelledPlanStaysCancelled(t *testing.T) {
	b := newBank(t).boot()

	// Plan 1 is cancelled and closed.
	old := b.step(1, serverapi.GrowOpen, b.nextPlan(2)).Open
	cancelled := b.step(2, serverapi.GrowCancel, old)
	r := b.step(1, serverapi.GrowClose, cancelled.Plan)
	require.Equal(t, serverapi.GrowCancelled, cancelled.Phase)
	require.Nil(t, r.Open)

	// While plan 2 is open, the old certificates neither revive plan 1 nor close plan 2.
	open := b.beginSplit(3)
	b.wantRefusal(2, serverapi.GrowAccept, old, wire.StatusBadRequest, "plan 1 was cancelled")
	r = b.step(1, serverapi.GrowClose, cancelled.Plan)
	require.Equal(t, uint32(2), open.Number)
	require.NotNil(t, r.Open)
	require.Equal(t, uint32(2), r.Open.Number)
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
	require.Nil(t, b.step(1, serverapi.GrowStatus, &serverapi.Plan{}).Open, "a refused plan is open")

	// A parent accepts no plan while one of its servers is being replaced.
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
	require.Equal(t, wire.StatusNotReady, b.ask(b.leader(1), &wire.TableRequest{Table: table}).Status, "a table below the level")
}

// TestParentNeedsThePreviousTable: C3 has not heard of the first split when it is to be split itself.
func TestParentNeedsThePreviousTable(t *testing.T) {
	b := newBank(t).boot()
	b.keepTablesFrom(3)
	b.split(1)
	open := b.step(1, serverapi.GrowOpen, b.nextPlan(3)).Open
	b.wantRefusal(3, serverapi.GrowAccept, open, wire.StatusWrongShard, "C3 has version 1")
	b.ask(b.leader(3), &wire.TableRequest{Table: b.ask(b.leader(1), &wire.TableRequest{}).Table})
	require.Equal(t, serverapi.GrowLearning, b.step(3, serverapi.GrowAccept, open).Phase, "with the table")
}

// TestSplitWaitsForGreetings: a silent cluster may know of entries that the parent has lost.
func TestSplitWaitsForGreetings(t *testing.T) {
	b := newBank(t).boot()

	// C1 elects a new leader while C3 is cut off.
	b.cutOff(3, true)
	deposed := b.leader(1)
	b.kill(deposed)
	b.waitLeaders(1)
	b.start(deposed)

	// The split waits, and says why.
	b.beginSplit(1)
	b.tick(100)
	split := b.replicas[b.leader(1)].placementMetrics().Split
	require.Equal(t, shard.Version(1), b.versionOf(1))
	require.Equal(t, "caught up, but the new leader of C1 is waiting for an answer from C3", split.Learners[0].Note)

	// It completes once C3 answers.
	b.cutOff(3, false)
	b.endSplit(1)
}
