package growth

import (
	"encoding/json"
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

// Request is a request for a shard's leader. It suits any version of the placement table.
type Request struct {
	Shard shard.ID
	Build func(wire.Header) wire.Message
	// Advances says that the request takes a step of a plan. The others only look, or bring a shard's
	// table up to date.
	Advances bool
}

// Stage says how far a split is.
type Stage uint8

// Stages in their order. Cancelled can follow Planned and Copying.
const (
	NotStarted Stage = iota
	Planned          // the first shard has opened the plan
	Copying          // the parent has accepted it, and the learners copy its state
	Handover         // the split has happened, and the child may have no leader yet
	Announcing       // the child serves, and some shard may lack the table
	Done
	Cancelled
)

// Progress is what a Growth knows so far.
type Progress struct {
	Split   shard.Split // empty if there is no plan to cancel
	Stage   Stage
	Version shard.Version // of the placement table after the split; 0 until that is known
	// AlreadyDone says that the handover was over before this Growth began.
	AlreadyDone bool
}

// step is the request that a Growth sends next.
type step uint8

const (
	checkFirst step = iota // the first shard's level, which must allow a split
	readFirst              // its version and open plan
	fetch                  // the table of g.source
	update                 // deliver the table to the first shard
	inspect                // ask the parent about g.plan
	checkAll
	open
	accept
	announce
	cancel
	closePlan
	finished
)

// Growth is one attempt to carry out or to cancel a split. It is not safe for concurrent use.
type Growth struct {
	progress   Progress
	cancelling bool
	step       step
	waiting    bool

	table  txn.Table      // the newest that was fetched
	smap   shard.Map      // the same table, decoded
	source shard.ID       // of the next fetch
	plan   serverapi.Plan // the open plan, or the plan of the split that has happened
	shards []shard.ID     // that checkAll or announce has yet to ask
}

// New returns a Growth that carries out a split. The map may be of any version.
func New(m shard.Map, s shard.Split) *Growth {
	return &Growth{smap: m.At(shard.FirstVersion), progress: Progress{Split: s}}
}

// NewCancel returns a Growth that cancels the open plan, if there is one.
func NewCancel(m shard.Map) *Growth {
	return &Growth{smap: m.At(shard.FirstVersion), cancelling: true}
}

// Progress returns how far the split is.
func (g *Growth) Progress() Progress { return g.progress }

// Waiting reports whether the Growth is waiting for the parent to make progress. The caller should
// then pause before the next request.
func (g *Growth) Waiting() bool { return g.waiting }

// Next returns the request to send, or false if the Growth has finished or failed.
func (g *Growth) Next() (Request, bool) {
	first, parent := g.smap.First(), shard.ID(g.plan.Parent)
	switch g.step {
	case checkFirst:
		return probe(first), true
	case readFirst:
		return planStep(first, serverapi.GrowStatus, serverapi.Plan{}), true
	case fetch:
		return deliver(g.source, txn.Table{}), true
	case update:
		return deliver(first, g.table), true
	case inspect:
		return planStep(parent, serverapi.GrowStatus, g.plan), true
	case checkAll:
		return probe(g.shards[0]), true
	case open:
		return planStep(first, serverapi.GrowOpen, planFor(g.progress.Split, g.smap.Version()+1)), true
	case accept:
		return planStep(parent, serverapi.GrowAccept, g.plan), true
	case announce:
		return deliver(g.shards[0], g.table), true
	case cancel:
		return planStep(parent, serverapi.GrowCancel, g.plan), true
	case closePlan:
		return planStep(first, serverapi.GrowClose, g.plan), true
	case finished:
		return Request{}, false
	}
	panic("unreachable: step")
}

// Take handles the reply to the request of Next. An error ends the Growth.
// Errors: *RefusedError, *LevelError, *InvalidError; others mean that the reply is malformed.
func (g *Growth) Take(reply *wire.Reply) (err error) {
	g.waiting = false
	if g.step, err = g.after(reply); err != nil {
		g.step = finished
	}
	return err
}

// after returns the step that follows a reply.
func (g *Growth) after(reply *wire.Reply) (step, error) {
	if reply.Status != wire.StatusOK {
		return 0, &RefusedError{Reason: reply.Text}
	}
	switch g.step {
	case checkFirst:
		if g.cancelling && reply.Level < ledger.LevelFacts {
			return finished, nil // it cannot have a plan
		}
		return readFirst, checkLevel(g.smap.First(), reply)
	case checkAll:
		err := checkLevel(g.shards[0], reply)
		return g.nextShard(open), err
	case announce:
		next := g.nextShard(finished)
		if next == finished {
			g.progress.Stage = Done
		}
		return next, nil
	case fetch:
		return g.afterFetch(reply.Table)
	case update:
		return readFirst, nil
	}
	var state serverapi.GrowReply
	if err := json.Unmarshal(reply.Body, &state); err != nil {
		return 0, fmt.Errorf("read the state of a plan: %w", err)
	}
	switch g.step {
	case open:
		g.progress.Stage = Planned
		return g.afterFirst(&state)
	case readFirst:
		return g.afterFirst(&state)
	case closePlan:
		return g.afterClose()
	}
	return g.afterParent(&state)
}

// nextShard advances a step that asks every shard in turn. After the last shard it returns the step
// given as the argument.
func (g *Growth) nextShard(then step) step {
	if g.shards = g.shards[1:]; len(g.shards) > 0 {
		return g.step
	}
	return then
}

// afterFirst handles the first shard's state. If that shard and the Growth have different versions
// of the table, it first updates the older one.
func (g *Growth) afterFirst(state *serverapi.GrowReply) (step, error) {
	want := g.progress.Split
	switch theirs := shard.Version(state.Version); {
	case theirs > g.smap.Version():
		g.source = g.smap.First()
		return fetch, nil
	case theirs < g.smap.Version():
		return update, nil
	case !g.cancelling && g.smap.Position(want.Child) >= 0:
		return g.resume()
	case state.Open != nil:
		g.plan = *state.Open
		return inspect, nil
	case g.cancelling:
		return finished, nil
	}
	if _, err := g.smap.Split(want); err != nil {
		return 0, &InvalidError{Reason: err.Error()}
	}
	g.shards = g.smap.Shards()
	return checkAll, nil
}

// resume continues with a split whose child is in the table.
func (g *Growth) resume() (step, error) {
	want := g.progress.Split
	made, version, ok := g.smap.Origin(want.Child)
	if !ok || !made.Same(want) {
		return 0, &InvalidError{Reason: fmt.Sprintf("cannot add %s: the bank already has a different cluster %s", want, want.Child)}
	}
	g.plan = planFor(made, version)
	return inspect, nil
}

// afterParent acts on the parent's state of g.plan.
func (g *Growth) afterParent(state *serverapi.GrowReply) (step, error) {
	split := splitOf(&g.plan)
	happened := state.Phase == serverapi.GrowHandover || state.Phase == serverapi.GrowDone
	if g.cancelling {
		g.progress.Split, g.progress.Version = split, shard.Version(g.plan.Version)
	}
	switch {
	case state.Phase == serverapi.GrowCancelled && state.Plan != nil:
		g.plan = *state.Plan // with the parent's certificate
		return closePlan, nil
	case g.cancelling && happened:
		return 0, &RefusedError{Reason: fmt.Sprintf("cannot cancel the split of %s: it has already happened", split)}
	case g.cancelling:
		g.progress.Stage = Planned
		return cancel, nil
	case split.Same(g.progress.Split):
		return g.pursue(state.Phase), nil
	case happened: // the first shard closes that plan when it gets the table
		g.source = split.Parent
		return fetch, nil
	}
	return 0, &RefusedError{Reason: fmt.Sprintf("cannot add %s: the split of %s is under way; finish or cancel it first", g.progress.Split, split)}
}

// pursue continues the wanted split from its phase on the parent.
func (g *Growth) pursue(phase string) step {
	p := &g.progress
	p.Version = shard.Version(g.plan.Version)
	switch phase {
	case serverapi.GrowLearning:
		p.Stage, g.waiting = Copying, true
	case serverapi.GrowHandover:
		p.Stage, g.waiting = Handover, true
	case serverapi.GrowDone:
		p.AlreadyDone = p.Stage == NotStarted
		p.Stage = Announcing
		g.source = p.Split.Parent
		return fetch
	default:
		p.Stage = Planned
		return accept
	}
	return inspect
}

// afterFetch adopts a shard's table.
func (g *Growth) afterFetch(t txn.Table) (step, error) {
	m, err := g.smap.Extend(t.Splits)
	if err != nil {
		return 0, fmt.Errorf("read the table of %s: %w", g.source, err)
	}
	if m.Version() > g.smap.Version() {
		g.table, g.smap = t, m
	}
	switch {
	case g.progress.Stage != Announcing:
		return readFirst, nil
	case g.smap.Version() < g.progress.Version: // from a server that no longer leads
		g.waiting = true
		return fetch, nil
	}
	g.shards = g.smap.Shards()
	return announce, nil
}

// afterClose continues after a cancelled plan was closed. If this Growth had not started its own
// split yet, the plan was left by an interrupted cancellation, and the split can begin now.
func (g *Growth) afterClose() (step, error) {
	if !g.cancelling && g.progress.Stage == NotStarted {
		return readFirst, nil
	}
	g.progress.Stage = Cancelled
	if g.cancelling {
		return finished, nil
	}
	return 0, &RefusedError{Reason: fmt.Sprintf("the split of %s was cancelled", g.progress.Split)}
}
