package sim

import (
	"fmt"
	"slices"

	"raftbank/internal/client/growth"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// The command raftbank grow splits a shard. It opens a split plan on the first shard, which allows
// one plan at a time, hands the plan to the parent, and waits for the split. A plan can be
// cancelled until the parent logs SPLIT. The command keeps no state, so it must be safe to
// interrupt it, to repeat it, and to run it twice at once (docs/internals/protocol/splits.md).
//
// The simulated operators run that command, are killed at random times, and sometimes cancel. An
// operator's task is an expansion (grow.go): one intended split with its new servers.

// operator imitates a person who runs raftbank grow. It is a client process that drives package
// growth.
type operator struct {
	w          *world
	proc       *clientProc
	task       *expansion // nil while idle
	cancelling bool
	cancelAtUs int64  // when to cancel the task; 0 means never
	lastStatus string // the latest progress or error, for the trace and for failure reports
}

// An operator waits growPollUs before it repeats a request, and growIdleUs before it looks for a
// task again.
const (
	growPollUs = 50 * millisecond
	growIdleUs = 500 * millisecond
)

func newOperator(w *world, id int) *operator {
	o := &operator{w: w, proc: newClientProc(w, id)}
	o.proc.operator = o
	return o
}

// run runs the command for the operator's task, or looks for a task.
func (o *operator) run() {
	w, rng := o.w, o.w.growing.rng
	if o.task == nil {
		o.chooseTask()
	}
	if o.task == nil || w.loss.struck {
		w.retireUnused()
		o.proc.after(growIdleUs, o.run)
		return
	}
	if !w.faultsStopped && w.o.allowsFault(faultClient) && rng.chance(0.3) {
		o.proc.after(rng.between(0, pick(rng, []int64{100 * millisecond, 3 * second})), func() {
			if !w.faultsStopped {
				w.count("split", "operators killed", 1)
				o.proc.die("by a kill")
			}
		})
	}
	table := o.proc.view().Map()
	if o.cancelling {
		w.tracef(o.proc.name(), "cancels the open plan")
		o.step(growth.NewCancel(table))
		return
	}
	w.tracef(o.proc.name(), "grows the bank: %s", o.task.split)
	o.step(growth.New(table, o.task.split))
}

// chooseTask makes the next expansion of the bank the operator's task. If there is none, a split
// plan may still be open, because a delayed request can reopen a plan that was cancelled. In the
// liveness phase, the task is then to cancel that plan.
func (o *operator) chooseTask() {
	w, g := o.w, &o.w.growing
	o.cancelling, o.cancelAtUs = false, 0
	if o.task = w.nextExpansion(); o.task != nil {
		if g.rng.chance(g.cancelChance) {
			o.cancelAtUs = w.now + g.rng.between(1, pick(g.rng, []int64{200 * millisecond, second, 4 * second}))
		}
		return
	}
	// Cancel a leftover plan only if all operators are idle, since a busy one may be working on it.
	if plan := w.check.shards[0].ref.open; w.faultsStopped && plan != nil && !slices.ContainsFunc(g.operators, func(o *operator) bool { return o.task != nil }) {
		o.task = g.expansions[slices.IndexFunc(g.expansions, func(e *expansion) bool { return e.split.Same(plan.Split) })]
		o.cancelling = true
	}
}

// givesUp reports whether the operator now wants to cancel: by its own choice, or because the split
// waits for a new server that has lost its disk.
func (o *operator) givesUp() bool {
	stuck := !o.w.happened(o.task) && slices.ContainsFunc(o.w.serversOf(o.task.split.Child), func(s *server) bool { return s.lost })
	return !o.cancelling && (stuck || o.cancelAtUs != 0 && o.w.now >= o.cancelAtUs)
}

// step sends the command's next request.
func (o *operator) step(g *growth.Growth) {
	q, more := g.Next()
	switch {
	case o.w.loss.struck:
	case !more:
		o.handleSuccess()
	case o.givesUp():
		o.cancelling, o.cancelAtUs = true, 0
		o.run()
	default:
		op := o.proc.driver.Call(session.Call{Shard: q.Shard, Build: q.Build})
		o.proc.ask(op, &submission{kind: askGrow, shard: q.Shard, answered: func(r *session.Result) { o.handleResult(g, r) }})
	}
}

// handleResult handles the result of a request. It schedules the next step as a separate event, to
// avoid re-entering the client.
func (o *operator) handleResult(g *growth.Growth, r *session.Result) {
	if r.Reply == nil {
		o.lastStatus = fmt.Sprintf("%s: %s", r.Shard, r.Detail)
		o.proc.after(growPollUs, func() { o.step(g) })
		return
	}
	o.w.load.recordPlans(r.Reply.Body)
	if err := g.Take(r.Reply); err != nil {
		o.lastStatus = err.Error()
		o.proc.after(0, o.handleRefusal)
		return
	}
	o.lastStatus = fmt.Sprintf("%+v", g.Progress())
	o.w.tracef(o.proc.name(), "%s", o.lastStatus)
	pause := int64(0)
	if g.Waiting() {
		pause = growPollUs
	}
	o.proc.after(pause, func() { o.step(g) })
}

// handleSuccess decides what to do after a grow or cancel command has succeeded.
func (o *operator) handleSuccess() {
	w, g := o.w, &o.w.growing
	switch {
	case !o.cancelling:
		w.check.growthIsComplete(o.proc.name(), o.task)
		o.task = nil
	case w.happened(o.task): // too late to cancel: finish the split, so that all clusters get the table
		o.cancelling = false
	case !w.faultsStopped && g.rng.chance(0.5): // cancelled: try again with the same servers
		o.cancelling = false
	default:
		o.task = nil
		g.splitsLeft = max(g.splitsLeft, 1) // try another split in place of the cancelled one
	}
	pause := g.rng.between(0, pick(g.rng, []int64{millisecond, second, w.plan.durationUs / 4}))
	o.proc.after(w.capAtFaultsEnd(w.now+pause)-w.now, o.run)
}

// handleRefusal handles a failed command. The operator raises the format level of shards that are
// too old to split, and tries again.
func (o *operator) handleRefusal() {
	w := o.w
	w.tracef(o.proc.name(), "the command was refused: %s", o.lastStatus)
	w.count("split", "commands refused", 1)
	switch {
	case w.happened(o.task):
		o.cancelling = false
	case w.overtaken(o.task):
		o.task = nil
	}
	for _, t := range w.check.shards {
		if t.ref.level < ledger.LevelFacts {
			op := o.proc.driver.Call(session.Call{Shard: t.id, Build: func(h wire.Header) wire.Message {
				return &wire.ChangeRequest{Header: h, Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)}}
			}})
			o.proc.ask(op, &submission{kind: askGrow, shard: t.id, answered: func(*session.Result) {}})
		}
	}
	o.proc.after(w.growing.rng.between(0, second), o.run)
}
