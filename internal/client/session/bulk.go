package session

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// bulk is the fast path for batches: single-shard transfers that are sent in their own request,
// without coordinators or items. The first reply nearly always commits them all, and the bulk then
// costs a tenth of the normal path. Any other event first expands the bulk into ordinary transfers,
// so this file repeats no rule of the protocol.
type bulk struct {
	op      *op
	request *request
	records []ledger.Record
	places  []uint32 // positions of the records in the batch; nil if they are consecutive from first
	first   uint32
}

func (b *bulk) place(i int) uint32 {
	if b.places != nil {
		return b.places[i]
	}
	return b.first + uint32(i)
}

// sendBulks sends the transfers of a batch that can take the fast path now, and returns the
// positions of the others. It returns nil without sending if the path is closed to the whole batch.
func (e *Engine) sendBulks(o *op, records []ledger.Record) (others []uint32) {
	if e.o.CrashPoint != 0 || e.inFlight+len(records) > e.o.MaxInFlight {
		return nil
	}
	places := make([][]uint32, len(e.clusters))
	open := make([]bool, len(e.clusters))
	for i, c := range e.clusters {
		open[i] = e.canSendBulk(c, len(records))
	}
	at := 0 // index of the previous record's cluster
	for i := range records {
		routing, no := ledger.Route(e.placement, records[i:i+1])
		ids := routing.Shards()
		single := no == ledger.ReasonNone && len(ids) == 1
		if single && e.clusters[at].id != ids[0] {
			at = slices.Index(e.clusters, e.cluster(ids[0]))
		}
		checked := o.origin(uint32(i)) == Chosen && len(e.clusters) > 1
		if single && open[at] && !checked && ledger.Check(records[i:i+1]) == ledger.ReasonNone {
			places[at] = append(places[at], uint32(i))
		} else {
			others = append(others, uint32(i))
		}
	}
	for i, c := range e.clusters {
		for chunk := range slices.Chunk(places[i], wire.MaxBatch) {
			e.sendBulk(c, newBulk(o, records, chunk, len(places[i]) == len(records)))
		}
	}
	return others
}

// canSendBulk reports whether n transfers may be sent to a cluster at once.
func (e *Engine) canSendBulk(c *cluster, n int) bool {
	return c.lane.CanBypass(n) && !c.route.Busy() && !c.route.Paused(e.now) && c.route.Target(e.now) != nil &&
		!e.isStalled(c) && c.delivery == nil && !e.failsFast(c)
}

// newBulk selects the records at some positions. Consecutive ones are not copied.
func newBulk(o *op, records []ledger.Record, places []uint32, consecutive bool) *bulk {
	first := places[0]
	if consecutive {
		return &bulk{op: o, first: first, records: records[first:][:len(places):len(places)]}
	}
	b := &bulk{op: o, places: places, records: make([]ledger.Record, len(places))}
	for i, place := range places {
		b.records[i] = records[place]
	}
	return b
}

func (e *Engine) sendBulk(c *cluster, b *bulk) {
	to := c.route.Target(e.now)
	b.request = &request{kind: itemTransfer, cluster: c, server: to, bulk: b, open: len(b.records)}
	b.op.bulks = append(b.op.bulks, b)
	e.inFlight += len(b.records)
	m := &wire.TransferRequest{Header: e.track(b.request), Records: b.records}
	m.Actors.Set(0, ledger.Actor{By: b.op.caller})
	for i := range b.records {
		m.Tickets.Set(i, e.ticketFor(&idCheck{origin: b.op.origin(b.place(i))}, c))
		if b.op.origins == nil { // they are all alike
			break
		}
	}
	e.out.send(to.ID(), m)
}

// bulkCommitted ends a bulk and reports true if the reply says that all its transfers committed.
func (e *Engine) bulkCommitted(r *request, reply *wire.Reply) bool {
	b, n := r.bulk, len(r.bulk.records)
	if len(reply.Committed) != 1 || reply.Committed[0] != (wire.Run{Count: uint32(n)}) {
		return false
	}
	e.out.Committed = append(e.out.Committed, Committed{Op: b.op.id, First: b.first, Count: uint32(n), Places: b.places, CommitNs: reply.CommitNs})
	e.inFlight -= n
	e.load.Served(n)
	b.op.removeBulk(b)
	e.countEnded(b.op, n)
	r.cluster.lane.Answered(e.now, e.now-r.sentTick)
	e.forget(r)
	return true
}

func (o *op) removeBulk(b *bulk) {
	o.bulks = slices.DeleteFunc(o.bulks, func(other *bulk) bool { return other == b })
}

// expand turns a request's bulk, if it has one, into ordinary transfers that have been sent.
func (e *Engine) expand(r *request) {
	b := r.bulk
	if b == nil {
		return
	}
	r.bulk, r.items = nil, make([]*item, len(b.records))
	b.op.removeBulk(b)
	for i := range b.records {
		t := b.op.transferAt(b.place(i))
		t.admitted = true
		routing, _ := ledger.Route(e.placement, b.records[i:i+1])
		t.coord.Init(b.records[i:i+1:i+1], &routing)
		var actions [txn.MaxActions]txn.Action
		t.coord.Start(actions[:0]) // the bulk's request has carried out the action
		t.coord.Sent()
		t.items[0] = item{op: b.op, transfer: t, cluster: r.cluster, kind: itemTransfer, sent: true}
		r.items[i] = &t.items[0]
	}
}
