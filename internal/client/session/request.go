package session

import (
	"slices"

	"raftbank/internal/client/lane"
	"raftbank/internal/client/route"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// request is a message that was sent and is not fully answered.
type request struct {
	id      uint64
	cluster *cluster
	server  *route.Server

	// Exactly one of the following three fields is set.
	items  []*item // answered ones are nil
	bulk   *bulk
	finish *lane.Finish

	open     int     // items without an answer
	inWindow int     // transfers that count against the lane's window
	window   *window // in which it has a place, or nil
	load     int     // with a window: the lists in flight when it was sent, including itself
	sentTick uint64
	version  shard.Version // of the table by which it was routed
	kind     itemKind
	slow     bool // expensive to repeat, so it is sent again only if another server leads
	silent   bool // its server has said nothing for AnswerTicks
	measured bool // its lane has been told how long it took
	copied   bool // its items were queued again for the leader
}

// direct reports whether the request is a call that no other server can answer.
func (r *request) direct() bool { return r.kind == itemCall && r.items[0].server != nil }

// awaited reports whether a reply still matters.
func (r *request) awaited() bool {
	return r.kind == itemFinish || r.bulk != nil || slices.ContainsFunc(r.items, func(it *item) bool { return it != nil && !it.over() })
}

// take returns the nth item and marks it as answered. It returns nil if the item has been answered
// before or does not exist.
func (r *request) take(n uint32) *item {
	if int(n) >= len(r.items) || r.items[n] == nil {
		return nil
	}
	it := r.items[n]
	r.items[n] = nil
	r.open--
	return it
}

// release stops counting the request against the window of its lane or its list.
func (r *request) release() {
	r.freePlace()
	r.cluster.lane.Release(r.inWindow)
	r.inWindow = 0
}

// track registers a request that is about to be sent, and returns the header for its message.
func (e *Engine) track(r *request) wire.Header {
	r.id = e.requests.Add(r)
	r.sentTick = e.now
	r.version = e.placement.Version()
	switch r.kind {
	case itemTransfer:
		r.inWindow = r.open
		r.cluster.lane.Sent(r.inWindow)
	case itemCall:
		r.takePlace()
	case itemFinish:
		e.finishing++
	}
	e.arm(e.o.AnswerTicks, timerRequest, r.id)
	return wire.Header{Request: r.id, Shard: r.cluster.id, Placement: r.version}
}

// forget undoes track. A later reply to the request is ignored.
func (e *Engine) forget(r *request) {
	if e.requests.Remove(r.id) && r.kind == itemFinish {
		e.finishing--
	}
	r.release()
}

// resend queues the open items of a request again. They may be in a log already, but their ids make
// a copy safe.
func (e *Engine) resend(r *request) {
	if r.kind == itemFinish {
		e.forget(r)
		r.cluster.finishes.Retry(e.now, r.finish)
		return
	}
	for _, it := range r.items {
		if it != nil && it.requestKind() == r.kind {
			e.requeue(it)
		}
	}
}

// ticketsOf returns the tickets of a request's items.
func (e *Engine) ticketsOf(r *request) (tickets wire.Tickets) {
	if !r.kind.carriesTransfers() || len(e.clusters) == 1 {
		return nil
	}
	for i, it := range r.items {
		tickets.Set(i, e.ticketFor(&it.transfer.check, r.cluster))
	}
	return tickets
}

// message builds the message for the request's items.
func (r *request) message(h wire.Header, tickets wire.Tickets) wire.Message {
	switch r.kind {
	case itemTransfer:
		m := &wire.TransferRequest{Header: h, Tickets: tickets, Records: make([]ledger.Record, 0, r.records())}
		for _, it := range r.items {
			c := &it.transfer.coord
			m.Records = append(m.Records, c.Operation()...)
			m.Again = m.Again || c.MayBeApplied()
		}
		return m
	case itemPrepare:
		m := &wire.PrepareRequest{
			Header: h, Tickets: tickets, Records: make([]ledger.Record, 0, r.records()),
			Digests: make([]ledger.Digest, len(r.items)),
		}
		for i, it := range r.items {
			c := &it.transfer.coord
			op := c.Operation()
			m.Records, m.Digests[i] = append(m.Records, op...), c.Digest()
			m.Again = m.Again || it.sent
		}
		return m
	case itemInquire, itemInquireCancel:
		m := &wire.InquireRequest{
			Header: h, Poison: true, Reason: r.items[0].reason, Items: make([]wire.Inquiry, len(r.items)),
		}
		for i, it := range r.items {
			c := &it.transfer.coord
			m.Items[i] = wire.Inquiry{ID: c.Operation().ID(), Digest: c.ContentDigest(), Participants: c.Participants()}
		}
		return m
	case itemStatus:
		return &wire.StatusRequest{Header: h, IDs: r.resolutionIDs()}
	case itemCancel:
		return &wire.CancelRequest{Header: h, IDs: r.resolutionIDs()}
	case itemRefuse:
		m := &wire.ChangeRequest{Header: h}
		for _, it := range r.items {
			m.Changes = append(m.Changes, ledger.RefuseID(it.op.resolution.id, it.reason))
		}
		return m
	case itemCall:
		return r.items[0].op.call.Build(h)
	case itemAudit:
		return r.items[0].op.audit.request(h)
	}
	panic("unreachable: item kind")
}

// records returns the number of records in a request that carries transfers.
func (r *request) records() (n int) {
	for _, it := range r.items {
		n += len(it.transfer.coord.Operation())
	}
	return n
}

func (r *request) resolutionIDs() []ledger.TransferID {
	ids := make([]ledger.TransferID, len(r.items))
	for i, it := range r.items {
		ids[i] = it.op.resolution.id
	}
	return ids
}
