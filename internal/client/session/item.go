package session

import (
	"raftbank/internal/client/route"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// itemKind is the kind of request that an item needs. Items of one kind share requests.
type itemKind uint8

const (
	itemTransfer itemKind = iota
	itemPrepare
	itemInquire       // poisons with the reason timed_out
	itemInquireCancel // poisons with the reason cancelled
	itemStatus
	itemCancel
	itemRefuse // a cancel that records a missing account or hold as its reason
	itemCall
	itemAudit
	itemFinish // not an item: marks FINISH requests
	itemKinds
)

// carriesTransfers reports whether requests of this kind can move or reserve money.
func (k itemKind) carriesTransfers() bool { return k == itemTransfer || k == itemPrepare }

// isQuery reports whether servers limit requests of this kind separately from transfers, so that
// BUSY for one of them says nothing about transfers.
func (k itemKind) isQuery() bool { return !k.carriesTransfers() && k != itemFinish }

// asksAllShards reports whether operations send requests of this kind to every shard.
func (k itemKind) asksAllShards() bool {
	return k == itemStatus || k == itemCancel || k == itemRefuse || k == itemAudit
}

// maxItems returns how many items one request may carry.
func (k itemKind) maxItems() int {
	switch k {
	case itemCall, itemAudit:
		return 1
	case itemInquire, itemInquireCancel, itemStatus:
		return wire.MaxQueryItems
	case itemCancel, itemRefuse:
		return wire.MaxCancels
	case itemTransfer, itemPrepare, itemFinish:
	}
	return wire.MaxBatch
}

// item is one operation's part of a request to one cluster. It may be sent several times.
type item struct {
	op       *op
	transfer *transfer // with itemTransfer, itemPrepare and itemInquire
	cluster  *cluster
	server   *route.Server // with a call to a specific server
	window   *window       // with a call that is a list
	kind     itemKind
	reason   ledger.Reason
	refusals uint8 // refusals so far by a busy server, or by one that lacks the table
	queued   bool
	closed   bool // must not be sent again
	sent     bool // a copy may have reached this cluster
	alone    bool // must not share a request
}

// over reports whether an answer no longer matters.
func (it *item) over() bool { return it.op.over || it.transfer != nil && it.transfer.over }

// done reports whether there is nothing left to send.
func (it *item) done() bool { return it.closed || it.over() }

// requestKind returns the kind of request that carries the item, which also depends on its reason.
func (it *item) requestKind() itemKind {
	if it.kind == itemInquire && it.reason == ledger.ReasonCancelled {
		return itemInquireCancel
	}
	if it.kind == itemCancel && it.reason.Missing() {
		return itemRefuse
	}
	return it.kind
}

// Pending implements lane.Entry. An item that has become an inquiry is sent outside the lane.
func (it *item) Pending() bool { return it.kind == itemTransfer && !it.done() }

// StartTick implements lane.Entry.
func (it *item) StartTick() uint64 { return it.op.startTick }

// BatchSize implements lane.Entry.
func (it *item) BatchSize() int { return it.op.live }

// enqueue queues a new item of an operation other than a transfer.
func (e *Engine) enqueue(it *item) {
	it.op.items = append(it.op.items, it)
	e.requeue(it)
}

// requeue queues an item for the next flush.
func (e *Engine) requeue(it *item) {
	if it.queued || it.done() || it.kind.carriesTransfers() && it.transfer.check.delays() {
		return
	}
	it.queued = true
	switch {
	case it.server != nil:
		e.direct = append(e.direct, it)
	case it.kind == itemTransfer:
		it.cluster.lane.Push(it)
	case it.window != nil:
		it.window.waiting.add(it)
	case it.isCancel():
		it.cluster.cancels.add(it)
	default:
		it.cluster.ready = append(it.cluster.ready, it)
	}
}
