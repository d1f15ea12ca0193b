package session

import (
	"math"
	"slices"

	"raftbank/internal/core/shard"
)

// vouchTicks is how long a sign of a working leader lets new transfers reserve money: 250 ms. A leader
// that loses its majority takes at least twice as long to step down, so a transfer that begins after
// that finds no such sign.
const vouchTicks = 25

// prepareGate decides which PREPAREs must wait during one flush of a cluster. It caches what it knows
// of the last transfer's participants, which does not change during the flush.
type prepareGate struct {
	e            *Engine
	participants []shard.ID
	closed       bool   // a participant has no connection or no known leader
	aliveTick    uint64 // the oldest health.aliveTick of the participants
}

// delays reports whether a PREPARE should wait because a participant may be unable to vote, and
// probes such participants. Only a transfer of which no copy has been sent waits. It reserves no money
// while it waits, and can still be reported as definitely not applied.
func (g *prepareGate) delays(it *item) bool {
	t := it.transfer
	if it.kind != itemPrepare || t.coord.MayBeApplied() {
		return false
	}
	if participants := t.coord.Participants(); !slices.Equal(participants, g.participants) {
		g.examine(participants)
	}
	if t.needsNewerSign(g.aliveTick) {
		g.e.probeQuiet(t)
		return true
	}
	return g.closed || g.e.awaitsLevel(t)
}

// examine fills the cache, and probes the participants that have no known leader.
func (g *prepareGate) examine(participants []shard.ID) {
	g.participants = participants
	g.closed = false
	g.aliveTick = math.MaxUint64
	for _, id := range participants {
		c := g.e.cluster(id)
		if c.route.Doubtful() {
			g.e.probe(c)
		}
		g.closed = g.closed || !g.e.canServe(c)
		g.aliveTick = min(g.aliveTick, c.health.aliveTick)
	}
}

// needsNewerSign reports whether a leader's sign of life at that tick is too old for the transfer. It
// compares with the transfer's start and not with the present, so one answer from each participant is
// enough, however slow the others are.
func (t *transfer) needsNewerSign(aliveTick uint64) bool {
	return t.op.startTick > aliveTick+vouchTicks
}

// probeQuiet probes the participants whose last sign of a leader is too old for a transfer. It raises
// no doubt, because the cluster may merely be idle.
func (e *Engine) probeQuiet(t *transfer) {
	for _, id := range t.coord.Participants() {
		if c := e.cluster(id); t.needsNewerSign(c.health.aliveTick) {
			e.probe(c)
		}
	}
}

// canServe reports whether a cluster is connected and believed to have a leader.
func (e *Engine) canServe(c *cluster) bool {
	return !c.route.Doubtful() && c.route.Target(e.now) != nil
}
