package session

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// part is transfers of a batch within one shard that leave as a whole, in a request of their own. Nearly always the shard
// commits them all with its first answer, and nothing more is needed. Whatever else happens unfolds the part first: its
// transfers then go the road of all others. So a batch costs a tenth of as many transfers, and no rule stands here.
type part struct {
	op      *op
	request *request
	records []ledger.Record // the request's
	places  []uint32        // in the batch, parallel to records; nil: they follow each other from first on
	first   uint32
}

func (p *part) place(i int) uint32 {
	if p.places != nil {
		return p.places[i]
	}
	return p.first + uint32(i)
}

// sendParts sends what of a batch can leave as parts now, and returns the places of the others.
func (e *Engine) sendParts(o *op, records []ledger.Record) (others []uint32) {
	if e.o.CrashPoint != 0 || e.inFlight+len(records) > e.o.MaxInFlight {
		return nil
	}
	parts := make([][]uint32, len(e.shards))
	clear := make([]bool, len(e.shards))
	for i, sh := range e.shards {
		clear[i] = e.isClear(sh, len(records))
	}
	near := 0 // the last record's shard
	for i := range records {
		route, no := ledger.Route(e.routes, records[i:i+1])
		ids := route.Shards()
		inside := no == ledger.ReasonNone && len(ids) == 1
		if inside && e.shards[near].id != ids[0] {
			near = slices.Index(e.shards, e.shardBy(ids[0]))
		}
		if inside && clear[near] && ledger.Check(records[i:i+1]) == ledger.ReasonNone {
			parts[near] = append(parts[near], uint32(i))
		} else {
			others = append(others, uint32(i))
		}
	}
	for at, places := range parts {
		for some := range slices.Chunk(places, wire.MaxBatch) {
			e.sendPart(e.shards[at], newPart(o, records, some, len(places) == len(records)))
		}
	}
	return others
}

// partsFlying is how many parts of one size may always fly, however small the window is: a batch larger than the window would
// otherwise be cut into many small requests just when its shard is slow.
const partsFlying = 4

// isClear reports whether nothing keeps n transfers from being sent to a shard at once.
func (e *Engine) isClear(sh *shardState, n int) bool {
	return len(sh.transfers) == 0 && sh.flying+n <= max(sh.window, partsFlying*n) && !sh.busy &&
		e.now >= sh.holdUntil && e.target(sh) != nil && !e.quiet(sh)
}

// newPart takes the records at some places; whole: the batch has no others.
func newPart(o *op, records []ledger.Record, places []uint32, whole bool) *part {
	if first := places[0]; whole {
		return &part{op: o, first: first, records: records[first:][:len(places):len(places)]}
	}
	p := &part{op: o, places: places, records: make([]ledger.Record, len(places))}
	for i, place := range places {
		p.records[i] = records[place]
	}
	return p
}

func (e *Engine) sendPart(sh *shardState, p *part) {
	to, n := e.target(sh), len(p.records)
	r := &request{kind: itemTransfer, server: to, part: p, open: n, size: n, sent: e.now}
	r.id = e.requests.Add(r)
	p.request = r
	p.op.parts = append(p.op.parts, p)
	e.inFlight += n
	sh.flying += n
	e.arm(e.o.AnswerTicks, timerRequest, r.id)
	e.send(to, &wire.TransferRequest{Header: e.header(r.id, sh.id), Records: p.records})
}

// partCommitted takes the answer that all transfers of a part have committed. False: the answer is another one.
func (e *Engine) partCommitted(r *request, reply *wire.Reply) bool {
	p := r.part
	if reply.Status != wire.StatusOK || len(reply.Committed) != 1 || reply.Committed[0] != (wire.Run{Count: uint32(len(p.records))}) {
		return false
	}
	e.out.Committed = append(e.out.Committed, Committed{Op: p.op.id, First: p.first, Count: uint32(len(p.records)), Places: p.places})
	e.inFlight -= len(p.records)
	e.load.served += len(p.records)
	p.op.leave(p)
	e.closed(p.op, len(p.records))
	e.pace(r.server.shard, e.now-r.sent)
	e.forget(r)
	return true
}

// leave takes a part out of its operation.
func (o *op) leave(p *part) {
	o.parts = slices.DeleteFunc(o.parts, func(other *part) bool { return other == p })
}

// unfold makes the transfers of a request's part, if it has one, what they would be had they left one by one.
func (e *Engine) unfold(r *request) {
	p := r.part
	if p == nil {
		return
	}
	r.part, r.items = nil, make([]*item, len(p.records))
	p.op.leave(p)
	for i := range p.records {
		t := p.op.transferAt(p.place(i))
		t.admitted = true
		t.coord.Init(p.records[i:i+1:i+1], r.server.shard.id)
		t.coord.Sent()
		t.items[0] = item{op: p.op, transfer: t, shard: r.server.shard, kind: itemTransfer, sent: true}
		r.items[i] = &t.items[0]
	}
}
