package session

import (
	"iter"
	"slices"

	"raftbank/internal/client/route"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// Flush sends everything that is ready, in as few requests as possible, and returns the effects
// since the last Flush.
func (e *Engine) Flush() *Effects {
	e.admitWaiting()
	if !e.crash.reached {
		e.flushLookups()
		for _, c := range e.clusters {
			e.flushCluster(c)
		}
		e.flushDirect()
	}
	if !e.crash.reached {
		for _, c := range e.clusters { // send the probes that the first loop has queued
			e.flushCluster(c)
		}
		e.connect()
	}
	e.admitWaiting()
	e.flushed, e.out = e.out, e.flushed.emptied()
	e.flushed.Crash = e.crash.reached
	return &e.flushed
}

// flushCluster sends a cluster's items and FINISH messages to its leader.
func (e *Engine) flushCluster(c *cluster) {
	if !c.hasWork() {
		return
	}
	if c.route.Doubtful() {
		c.health.doubt(e.now)
	}
	c.lane.Trim()
	e.out.Connects = c.route.DialLeader(e.out.Connects, e.now)
	to := c.route.Target(e.now)
	if to == nil || c.route.Paused(e.now) {
		c.ready = slices.DeleteFunc(c.ready, (*item).done)
		c.lists.trim()
		c.cancels.waiting = slices.DeleteFunc(c.cancels.waiting, (*item).done)
		return
	}
	stalled := e.isStalled(c) || c.delivery != nil
	e.measureTrip(c)
	groups := e.takeReady(c, stalled)
	sent := !stalled && e.sendTransfers(c, to)
	for i, group := range groups {
		kind := itemKind(i)
		for items := range splitRequests(kind, group, kind.maxItems()) {
			e.sendItems(to, kind, items)
			sent = true
		}
	}
	if c.finishes.Len() > 0 && !stalled && (sent || e.draining || c.finishes.Due(e.now)) {
		for _, f := range c.finishes.Take() {
			h := e.track(&request{kind: itemFinish, cluster: c, server: to, finish: f})
			e.out.send(to.ID(), &wire.FinishRequest{Header: h, Blocks: f.Blocks()})
		}
	}
}

// takeReady removes the items that may be sent now from their queues, and groups them by kind.
func (e *Engine) takeReady(c *cluster, stalled bool) (groups [itemKinds][]*item) {
	ready := c.ready
	c.ready = nil // the gate may queue a probe
	kept := ready[:0]
	gate := prepareGate{e: e}
	for i, it := range ready {
		switch {
		case it.done():
			it.queued = false
		case c.delivery != nil && it.op != c.delivery, stalled && it.kind == itemPrepare, gate.delays(it), e.crash.delaysItem(it):
			kept = append(kept, it)
		default:
			it.queued = false
			kind := it.requestKind()
			if groups[kind] == nil { // nearly always, all items are of one kind
				groups[kind] = make([]*item, 0, min(len(ready)-i, kind.maxItems()))
			}
			groups[kind] = append(groups[kind], it)
		}
	}
	clear(ready[len(kept):])
	c.ready = append(kept, c.ready...)
	if c.delivery == nil {
		groups[itemCall] = c.lists.take(e.now, groups[itemCall])
		c.cancels.take(&groups)
	}
	return groups
}

// sendTransfers sends as many single-shard transfers as the lane allows, and reports whether there
// were any.
func (e *Engine) sendTransfers(c *cluster, to *route.Server) bool {
	taken, perRequest := c.lane.Take(e.now)
	taken = slices.DeleteFunc(taken, func(it *item) bool {
		if it.kind == itemTransfer { // otherwise it is queued in c.ready as an inquiry
			it.queued = false
		}
		return !it.Pending()
	})
	for items := range splitRequests(itemTransfer, taken, perRequest) {
		e.sendItems(to, itemTransfer, items)
	}
	c.lane.Shed(e.now, func(it *item) { e.shed(it.transfer) })
	return len(taken) > 0
}

// splitRequests yields the items of one request at a time: at most size items, and at most
// wire.MaxBatch records. Operations of different format levels do not share a request, because a
// shard that has not reached a level refuses the whole request.
func splitRequests(kind itemKind, items []*item, size int) iter.Seq[[]*item] {
	return func(yield func([]*item) bool) {
		for len(items) > 0 {
			n := min(size, len(items))
			if i := slices.IndexFunc(items[:n], func(it *item) bool { return it.alone }); i >= 0 {
				n = max(i, 1)
			}
			if kind.carriesTransfers() {
				records, level := 0, items[0].transfer.coord.Level()
				for i, it := range items[:n] {
					c := &it.transfer.coord
					records += len(c.Operation())
					if records > wire.MaxBatch || c.Level() != level {
						n = i
						break
					}
				}
			}
			n = withinActorLimit(items[:n])
			if !yield(items[:n]) {
				return
			}
			items = items[n:]
		}
	}
}

// sendItems sends items of one cluster in one request.
func (e *Engine) sendItems(to *route.Server, kind itemKind, items []*item) {
	r := &request{kind: kind, cluster: items[0].cluster, server: to, items: items, open: len(items)}
	m := r.message(e.track(r), e.ticketsOf(r))
	if wire.Attributed(m) {
		wire.HeaderOf(m).Actors = actorsOf(items)
	}
	r.slow = query.IsSlow(m)
	e.out.send(to.ID(), m)
	for _, it := range items {
		it.sent = true
		switch kind {
		case itemTransfer:
			it.transfer.coord.Sent()
			e.stepSent(it, to, "TRANSFER")
		case itemPrepare:
			it.transfer.coord.Sent()
			e.stepSent(it, to, "PREPARE")
			e.crash.prepareSent(it)
		case itemInquire, itemInquireCancel:
			e.stepSent(it, to, "INQUIRE")
		case itemStatus, itemCancel, itemRefuse, itemCall, itemAudit:
		default:
			panic("unreachable: item kind")
		}
	}
}

func (e *Engine) stepSent(it *item, to *route.Server, request string) {
	if e.o.Trace {
		text := request + " to " + it.cluster.id.String() + " (server " + to.ID().String() + ")"
		e.stepOf(it.transfer, Step{Kind: StepSent, To: it.cluster.id, Request: request, Text: text})
	}
}
