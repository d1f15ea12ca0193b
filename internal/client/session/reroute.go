package session

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// prepareForNewTable prepares the open requests for a new table. Bulks become ordinary transfers,
// which can be rerouted. Requests to all shards are dropped, because answers under two versions
// must not be mixed.
func (e *Engine) prepareForNewTable() {
	e.requests.All(func(_ uint64, r *request) {
		e.expand(r)
		if r.kind.asksAllShards() {
			e.forget(r)
		}
	})
}

// reroute moves an operation from an old table to the present one. Its deadline stays.
func (e *Engine) reroute(o *op, old shard.Map) {
	switch o.kind {
	case opTransfer:
		if o.pinned {
			e.eachTransfer(o, e.giveUp)
			return
		}
		e.eachTransfer(o, func(t *transfer) { e.rerouteTransfer(t, old) })
	case opResolve:
		e.restartResolution(o)
	case opAudit:
		e.restartAudit(o)
	case opCall:
		e.endIfOutdated(o)
		return
	default:
		panic("unreachable: op kind")
	}
	e.arm(reachTicks, timerReach, uint64(o.id)) // for the new clusters
}

// Pin ties a transfer that has just begun to a version of the table. If the engine has or learns a
// newer one, the transfer ends with what is known, and is not sent under that table.
func (e *Engine) Pin(id OpID, v shard.Version) {
	if o := e.ops.Get(uint64(id)); o != nil {
		o.pinned = true
		if v < e.placement.Version() {
			e.eachTransfer(o, e.giveUp)
		}
	}
}

// rerouteTransfer gives a transfer its new participants, if they have changed. A transfer with a
// chosen id also waits for a new id check, because a new cluster may have the id.
//
// The old items are closed but stay valid, because requests in flight refer to them. The
// coordinator needs the replies to those requests to learn what became of each copy.
func (e *Engine) rerouteTransfer(t *transfer, old shard.Map) {
	records := t.coord.Operation()
	before, _ := ledger.Route(old, records)
	routing, _ := ledger.Route(e.placement, records)
	if routing == before && t.check.origin != Chosen {
		t.check.exempt = false
		return
	}
	if !t.admitted {
		t.coord = *txn.NewCoordinator(records, &routing)
		t.coord.OrderBy(e.placement)
		return
	}
	for i := range t.items {
		t.items[i].closed = true
	}
	for i := range t.more {
		t.more[i].closed = true
	}
	t.rerouted, t.more = true, make([]item, len(routing.Shards()))
	if t.coord.MayBeApplied() {
		e.stepOf(t, Step{Text: "a cluster was split: continuing with the new placement table"})
	}
	var actions [txn.MaxActions]txn.Action
	next := t.coord.Reroute(actions[:0], &routing, e.placement)
	e.checkID(t)
	e.act(t, next)
}

// restartResolution begins a resolution again, since it needs the answers of all shards of one
// version. The round that was cut short does not count.
func (e *Engine) restartResolution(o *op) {
	s := o.resolution
	for _, t := range s.found {
		t.over = true
	}
	o.closeItems()
	s.found, s.wildcard = nil, false
	s.resetAnswers(len(e.clusters))
	if o.admitted {
		s.round--
		e.askStatus(o)
	}
}

// restartAudit begins an audit again with a new number, since all its steps must use one version.
// Shards that may have paused for the old number are released first.
func (e *Engine) restartAudit(o *op) {
	a := o.audit
	switch {
	case !o.admitted || a.waiting:
	case a.phase == auditAllocate || a.phase == auditReady:
		e.askAudit(o, auditAllocate)
	case a.phase == auditVoid:
		e.askAudit(o, auditVoid)
	default:
		a.retries++
		a.failure = "a cluster was split during the audit"
		if a.phase == auditCollect {
			e.nextNumber(o)
		} else {
			e.askAudit(o, auditVoid)
		}
	}
}

// endIfOutdated ends a call that was routed by an older table, and reports whether it did.
func (e *Engine) endIfOutdated(o *op) bool {
	if v := o.call.Version; v == 0 || v >= e.placement.Version() {
		return false
	}
	e.complete(o, Result{Decision: txn.DecidedUnavailable, Outdated: true})
	return true
}
