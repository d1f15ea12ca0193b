package session

import (
	"fmt"
	"slices"

	"raftbank/internal/client/route"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// A server refuses what needs a damaged block of its history, and the engine retries it until its
// deadline. This file keeps that from failing other operations, and remembers the server's words for
// the error, because the cluster as a whole is healthy.

// damageTicks is how long a damaged block explains a failure: 1 s, which is longer than any pause
// between two retries.
const damageTicks = 100

// damage is a shard's latest refusal because of a damaged block.
type damage struct {
	shard shard.ID
	text  string
	tick  uint64
}

// explains reports whether the refusal is recent. d may be nil.
func (d *damage) explains(now uint64) bool { return d != nil && now <= d.tick+damageTicks }

func (d *damage) blame() (shard.ID, route.Cause, string) {
	return d.shard, route.CauseDamaged, fmt.Sprintf("%s cannot read what this request needs: %s", d.shard, d.text)
}

// noteDamage records why an item was refused.
func (e *Engine) noteDamage(it *item, text string) {
	d := &damage{shard: it.cluster.id, text: text, tick: e.now}
	if it.op.kind == opTransfer {
		it.transfer.damage = d
		return
	}
	it.op.damage = d
}

// isolateDamage handles BUSY for a query that needs a damaged block. From now on, the items that the
// reply names share no request with others.
func (e *Engine) isolateDamage(r *request, reply *wire.Reply) {
	for i, it := range r.items {
		if it == nil || it.over() || r.kind != itemCall && !slices.Contains(reply.Damaged, uint32(i)) {
			continue
		}
		e.noteDamage(it, reply.Text)
		it.alone = true
		if it.op.lookup != nil {
			e.splitLookup(it.op, reply)
		}
	}
}

// splitLookup replaces a lookup with one for the ids that need a damaged block, and one for the others.
func (e *Engine) splitLookup(o *op, reply *wire.Reply) {
	l := o.lookup
	var damaged, intact []round
	for i, r := range l.rounds {
		if slices.Contains(reply.Damaged, uint32(i)) {
			r.damage = o.damage
			damaged = append(damaged, r)
		} else {
			intact = append(intact, r)
		}
	}
	if len(damaged) == 0 || !slices.ContainsFunc(intact, round.waits) {
		return
	}
	l.rounds = nil
	e.complete(o, Result{})
	e.sendLookups(o.ownCallTo, intact, l.recall)
	e.sendLookups(o.ownCallTo, damaged, l.recall)
}
