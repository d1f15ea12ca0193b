package sim

import (
	"cmp"
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
)

// To add a cluster, an operator starts its empty servers and has the first shard log a split plan,
// which names the parent, the child and those servers. (It is unrelated to the run's plan.) Only
// one split plan can be open at a time. The new servers copy the parent's log as Raft learners, and
// the parent then logs the entry SPLIT, at which half of its accounts pass to the child. Until
// then, the split can be cancelled (docs/internals/protocol/splits.md).
//
// With Options.Splits, one or two operators grow the bank while it runs, and may compete with each
// other (operator.go). This file starts the servers that they want to add, switches off the servers
// of abandoned splits, and reports the splits that never finish.

// growing is the state of the bank's growth.
type growing struct {
	rng              random
	operators        []*operator
	expansions       []*expansion
	splitsLeft       int     // number of splits that have yet to begin
	cancelChance     float64 // probability that an operator tries to cancel an expansion
	aimedFaultChance float64 // chance of a fault at each moment of a split (nemesissplit.go)
	// tableOnConnect gives clients a server's placement table when they connect, as in production.
	// Without it, a restarted client learns of a split only when a shard answers WRONG_SHARD.
	tableOnConnect bool
}

// expansion is a cluster that an operator wants to add.
type expansion struct {
	split   shard.Split
	retired bool // it was abandoned, and its servers are switched off
}

// growUs is the extra time that an unfinished split gets in the liveness phase, before the time
// limit for settling starts.
const growUs = 40 * second

// planGrowth draws the operators and when they begin.
func (w *world) planGrowth() {
	g := &w.growing
	g.rng = newRandom(w.o.Seed, "growth")
	if !w.o.Splits {
		return
	}
	g.splitsLeft, g.cancelChance = pick(g.rng, []int{1, 2, 2}), pick(g.rng, []float64{0, 0, 0.5})
	g.tableOnConnect = g.rng.chance(0.5)
	if w.o.allowsFault(faultAimed) {
		g.aimedFaultChance = pick(g.rng, []float64{0, 0.1, 0.3, 0.6})
	}
	beginUs := g.rng.between(0, w.plan.durationUs*6/10)
	if w.loss.kind != "" && g.rng.chance(0.6) {
		// This run will lose data (loss.go). Begin shortly before that, so that the SPLIT entry may
		// be among the lost entries.
		beginUs = max(0, w.loss.at-g.rng.between(0, lossCopiesUs))
	}
	for i := range pick(g.rng, []int{1, 1, 2}) {
		o := newOperator(w, len(w.clients)+i+1)
		g.operators = append(g.operators, o)
		w.after(beginUs+g.rng.between(0, second), func() { o.proc.start(0) })
	}
}

// nextExpansion returns the expansion that an operator works on next, or nil. Both operators may
// get the same expansion.
func (w *world) nextExpansion() *expansion {
	g := &w.growing
	if w.faultsStopped || w.loss.struck {
		return nil
	}
	for _, o := range g.operators {
		if o.task != nil && g.rng.chance(0.5) {
			return o.task
		}
	}
	if g.splitsLeft == 0 {
		return nil
	}
	g.splitsLeft--
	e := &expansion{split: w.drawSplit()}
	config, err := w.topology.Grow(e.split)
	if err != nil {
		// Unreachable: the ids are new, and a shard has enough account numbers to be halved twice.
		panic(err)
	}
	g.expansions = append(g.expansions, e)
	for _, server := range e.split.Servers {
		s := w.addServer(server.ID, e.split.Child, config)
		s.notBefore = w.now + g.rng.between(0, pick(g.rng, []int64{millisecond, second, 8 * second}))
		s.start()
	}
	return e
}

// drawSplit draws the shard to split and the servers of the new shard. A second split often divides
// the parent or the child of the first split.
func (w *world) drawSplit() shard.Split {
	rng := w.growing.rng
	s := shard.Split{Parent: pick(rng, w.topology.Clusters).Shard, Child: w.servers[len(w.servers)-1].shard + 1}
	if splits := w.table.Splits(); len(splits) > 0 {
		s.Parent = pick(rng, []shard.ID{s.Parent, splits[0].Parent, splits[0].Child})
	}
	// If a shard has been chosen to lose data, split that shard.
	s.Parent = cmp.Or(w.loss.victim, s.Parent)
	for i := range pick(rng, []int{w.plan.replicas, w.plan.replicas, 1, 3, 3}) {
		s.Servers = append(s.Servers, addressOf(shard.ServerID(len(w.servers)+i+1)))
	}
	return s
}

// applySplit adds a split to the world's topology. It restarts the servers of other expansions with
// a new configuration, because their old configuration now contradicts the bank's placement table.
func (w *world) applySplit(split shard.Split) error {
	topology, err := w.topology.Grow(split)
	if err != nil {
		return err
	}
	w.topology, w.table = topology, topology.Map()
	for _, e := range w.growing.expansions {
		config, err := topology.Grow(e.split)
		if e.retired || err != nil {
			continue
		}
		for _, s := range w.serversOf(e.split.Child) {
			s.config = config
			w.after(0, func() { s.die(false, "restarted with a new configuration") })
		}
	}
	return nil
}

// happened reports whether an expansion's split has been applied.
func (w *world) happened(e *expansion) bool { return w.table.Position(e.split.Child) >= 0 }

// overtaken reports whether an expansion has become impossible: a cluster with a higher id came
// first.
func (w *world) overtaken(e *expansion) bool {
	return !w.happened(e) && slices.Max(w.table.Shards()) > e.split.Child
}

// retireUnused switches off the servers of the expansions that can no longer happen, because no
// operator works on them and the first shard has no open split plan for them.
func (w *world) retireUnused() {
	plan := w.check.shards[0].ref.open
	for _, e := range w.growing.expansions {
		if e.retired || w.happened(e) || plan != nil && plan.Split.Same(e.split) ||
			slices.ContainsFunc(w.growing.operators, func(o *operator) bool { return o.task == e }) {
			continue
		}
		e.retired = true
		for _, s := range w.serversOf(e.split.Child) {
			w.after(w.growing.rng.between(0, 5*second), func() {
				s.retired = true
				s.die(false, "switched off")
			})
		}
	}
}

// unfinishedGrowth describes the splits that have begun and not ended. The promise of progress
// requires that none remains.
func (k *checker) unfinishedGrowth() (out []string) {
	for _, o := range k.w.growing.operators {
		if o.task != nil {
			out = append(out, fmt.Sprintf("%s is not done with %s (%s)", o.proc.name(), o.task.split, o.lastStatus))
		}
	}
	for _, t := range k.shards {
		switch {
		case t.ref.open != nil:
			out = append(out, fmt.Sprintf("%s still has plan %d open", t.id, t.ref.open.Number))
		case t.ref.handover != nil:
			out = append(out, fmt.Sprintf("%s has not finished plan %d", t.id, t.ref.handover.Number))
		case t.version() != k.w.table.Version():
			out = append(out, fmt.Sprintf("%s still has version %d of the placement table", t.id, t.version()))
		}
	}
	return out
}
