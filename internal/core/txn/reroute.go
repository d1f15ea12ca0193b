package txn

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// This file handles a new placement table for transfers that are in progress
// (docs/internals/protocol/splits.md).

// OrderBy makes the coordinator ask payer shards in table order. Call it before Start, with the map
// of the routing. Without it the order is by id, which is the same until the first split.
//
// A child follows its parent directly in the table, so clients with different versions still reserve
// accounts in one order. By id, a split could reverse the order of two accounts, and two competing
// transfers could both be refused.
func (c *Coordinator) OrderBy(m shard.Map) {
	if m.Version() == shard.FirstVersion || c.roster.payers() < 2 {
		return
	}
	var positions [ledger.MaxShards]int
	for i, s := range c.Participants() {
		positions[i] = m.Position(s)
	}
	members := c.roster.members()
	for i := range members {
		members[i].turn = 0
		for _, position := range positions[:len(members)] {
			if position < positions[i] {
				members[i].turn++
			}
		}
	}
}

// Reroute switches a started coordinator to the routing of a newer map. Every participant whose
// vote is not known is asked again, in the usual order. The caller must drop the transfer's unsent
// requests, and must still call Refused for those that were sent and are rejected.
//
// The coordinator keeps the facts of shards that still take part, because a shard's vote covers all
// accounts that it keeps. It also keeps its count of copies: a WRONG_SHARD reply applies to one
// copy only, and a shard may have voted on an earlier one.
func (c *Coordinator) Reroute(actions []Action, routing *ledger.Routing, m shard.Map) []Action {
	if c.phase == phaseDone {
		return actions
	}
	old := c.roster
	c.wasSingle = c.wasSingle || !c.Cross()
	c.roster, c.inherited = roster{}, c.MayBeApplied()
	c.route(routing)
	c.OrderBy(m)
	for i, s := range c.Participants() {
		if j := slices.Index(old.shards(), s); j >= 0 && old.members()[j].fact != ledger.FactNone {
			was, now := old.members()[j], &c.roster.members()[i]
			now.fact = was.fact
			now.votedEarlier = was.votedEarlier
			now.asked = true
			c.roster.blocks()[i] = old.blocks()[j]
		}
	}
	if c.phase == phasePoison {
		return c.inquire(actions)
	}
	return c.ask(actions)
}

// Placement says which table a participant's shard has applied.
type Placement struct {
	Version shard.Version // 0 means the first
	// Since is the position in history from which the table applies. Earlier votes were cast under
	// an older one.
	Since uint64
}

// Reroute resets the participant after its shard has applied a newer table. It starts over as a new
// leader does, except that transfers keep their age. Its current settlements will never end, so the
// caller must answer the requests that wait for them. FINISHes that were proposed under the old
// table have no effect when they are applied.
func (p *Participant) Reroute(to Placement) {
	old := *p
	*p = Participant{
		self: p.self, keys: p.keys, state: p.state, timing: p.timing, greeted: p.greeted, placement: to,
		now: p.now, nextSeq: p.nextSeq, settlements: p.settlements, suspects: p.suspects, Ignored: p.Ignored,
		silence: p.silence,
	}
	ids := p.beginTakeover()
	p.loadNext(len(ids))
	for _, id := range ids {
		if t := old.pending.get(id); t != nil {
			p.pending.get(id).since = t.since
		}
	}
}

// predatesTable reports whether a vote was cast under an older table. The client may have sent its
// FINISH only to the participants under that table, so recovery asks at once instead of after t1.
func (p *Participant) predatesTable(t *pending) bool { return t.position < p.placement.Since }
