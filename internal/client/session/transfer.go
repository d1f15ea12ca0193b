package session

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/support/invariant"
)

// transfer is one transfer on its way: its coordinator decides what is asked, an item for each participant asks it. All
// transfers go this road, single or in a batch, within a shard or between several. A resolution finishes what it finds in
// the same way.
type transfer struct {
	op    *op
	coord txn.Coordinator
	items [2]item // by participant
	place uint32  // in its operation

	admitted bool
	told     bool // the caller has the answer; only the protocol goes on
	over     bool
	endTick  uint64 // when its grace ends, once it has one
}

// Committed tells that transfers of a batch have committed: those at Places, or, if that is nil, Count ones from First on.
// Places is not the caller's to change.
type Committed struct {
	Op           OpID
	First, Count uint32
	Places       []uint32
	Cross        bool // between shards
}

// single is a transfer that comes alone, in one piece of memory.
type single struct {
	op        op
	record    [1]ledger.Record
	transfers [1]transfer
}

// Transfer begins a transfer. What needs no shard to refuse is refused here and leaves no trace. Several records are the engine's from now on and
// must not change.
func (e *Engine) Transfer(records ledger.Operation) OpID {
	s := &single{}
	if len(records) == 1 {
		s.record[0] = records[0]
		records = s.record[:]
	}
	o := &s.op
	o.kind, o.transfers, o.live = opTransfer, s.transfers[:], 1
	e.addOp(o)
	e.begin(o, 0, records)
	e.armTransfers(o)
	return o.id
}

// TransferBatch begins transfers of one record each as one operation: at least one. Each ends as with Transfer, in no particular order: in
// Effects.Committed, or with a Done that names its place. The operation is over when all have ended. The records are the
// engine's from now on and must not change.
func (e *Engine) TransferBatch(records []ledger.Record) OpID {
	o := &op{kind: opTransfer, size: len(records), live: len(records)}
	e.addOp(o)
	others := e.sendParts(o, records)
	for _, i := range others {
		e.begin(o, i, records[i:i+1:i+1])
	}
	if others == nil && o.parts == nil {
		for i := range records {
			e.begin(o, uint32(i), records[i:i+1:i+1])
		}
	}
	e.armTransfers(o)
	return o.id
}

// TransferOperations is TransferBatch for transfers that may have several records.
func (e *Engine) TransferOperations(ops []ledger.Operation) OpID {
	o := &op{kind: opTransfer, size: len(ops), live: len(ops)}
	e.addOp(o)
	for i, records := range ops {
		e.begin(o, uint32(i), records)
	}
	e.armTransfers(o)
	return o.id
}

// begin begins one transfer of an operation.
func (e *Engine) begin(o *op, place uint32, records ledger.Operation) {
	t := o.transferAt(place)
	reason, route := ledger.Check(records), ledger.Routing{}
	if reason == ledger.ReasonNone {
		route, reason = ledger.Route(e.routes, records)
	}
	if reason == ledger.ReasonNone {
		reason = route.RefusalAt(ledger.LevelFirst)
	}
	if reason != ledger.ReasonNone {
		e.endTransfer(t, &Result{Decision: txn.DecidedAborted, Operation: records, Reason: reason, Explanation: txn.Explanation{Account: route.Unknown()}})
		return
	}
	t.coord.Init(records, route.Shards()...)
	e.admitTransfer(t)
}

// transferAt returns the transfer at a place. A batch has memory for them once one of them needs it.
func (o *op) transferAt(place uint32) *transfer {
	if o.transfers == nil {
		o.transfers = make([]transfer, o.size)
	}
	t := &o.transfers[place]
	t.op, t.place = o, place
	return t
}

// armTransfers arms the timers of an operation of transfers.
func (e *Engine) armTransfers(o *op) {
	e.arm(e.o.DeadlineTicks, timerOp, uint64(o.id))
	e.arm(e.o.BusyTicks, timerBusy, uint64(o.id))
	if slices.ContainsFunc(e.shards, func(sh *shardState) bool { return !sh.everUp }) {
		e.arm(reachTicks, timerReach, uint64(o.id))
	}
}

// admitTransfer starts a transfer, or queues it if too many operations are in flight.
func (e *Engine) admitTransfer(t *transfer) {
	if e.inFlight >= e.o.MaxInFlight {
		e.waiting = append(e.waiting, pending{transfer: t})
		return
	}
	t.admitted = true
	e.inFlight++
	e.crashOnSubmit()
	var room [txn.MaxActions]txn.Action
	e.act(t, t.coord.Start(room[:0]))
}

// act carries out what a transfer's coordinator wants.
func (e *Engine) act(t *transfer, actions []txn.Action) {
	for i := range actions {
		a := &actions[i]
		switch a.Kind {
		case txn.ActTransfer:
			e.ask(t, a, itemTransfer)
		case txn.ActPrepare:
			e.ask(t, a, itemPrepare)
		case txn.ActInquire:
			e.ask(t, a, itemInquire)
		case txn.ActFinish:
			e.finish(e.shardBy(a.Shard), a.Blocks)
		case txn.ActDone:
			e.decided(t)
		default:
			panic("unreachable: action kind")
		}
	}
}

// ask asks a participant. Answers to what it was asked before still count.
func (e *Engine) ask(t *transfer, a *txn.Action, kind itemKind) {
	it := &t.items[slices.Index(t.coord.Participants(), a.Shard)]
	if it.kind == itemTransfer {
		it.queued = false // its place in the list of transfers is void
	}
	it.op, it.transfer, it.shard = t.op, t, e.shardBy(a.Shard)
	it.kind, it.reason, it.closed, it.sent = kind, a.Reason, false, false
	e.requeue(it)
}

// decided takes a coordinator's decision.
func (e *Engine) decided(t *transfer) {
	d, reason := t.coord.Decision()
	if t.op.kind == opSettle {
		t.over = true
		e.settled(t.op)
		return
	}
	e.crashOnDecision(&t.coord, d)
	if d == txn.DecidedCommitted || d == txn.DecidedAborted {
		e.load.served++
	}
	if d == txn.DecidedCommitted && t.op.size > 0 && t.coord.Explanation().TimeNs == 0 {
		e.committed(t)
		return
	}
	res := e.resultOf(t, d)
	if d == txn.DecidedCommitted || d == txn.DecidedAborted {
		res.Reason, res.Explanation = reason, *t.coord.Explanation()
		e.stepOf(t, Step{Text: d.String()})
	}
	e.endTransfer(t, &res)
}

// committed ends a transfer of a batch that committed, with as little as it takes.
func (e *Engine) committed(t *transfer) {
	if !t.told {
		cross := t.coord.Cross()
		if n := len(e.out.Committed) - 1; n >= 0 && e.out.Committed[n].follows(t, cross) {
			e.out.Committed[n].Count++
		} else {
			e.out.Committed = append(e.out.Committed, Committed{Op: t.op.id, First: t.place, Count: 1, Cross: cross})
		}
	}
	e.close(t)
}

func (c *Committed) follows(t *transfer, cross bool) bool {
	return c.Places == nil && c.Op == t.op.id && c.First+c.Count == t.place && c.Cross == cross
}

// resultOf describes a transfer. Without a definite outcome it says who did not answer.
func (e *Engine) resultOf(t *transfer, d txn.Decision) Result {
	res := Result{Decision: d, Operation: t.coord.Operation(), Cross: t.coord.Cross()}
	if d != txn.DecidedCommitted && d != txn.DecidedAborted {
		res.Shard, res.Cause, res.Detail = e.blameTransfer(t)
	}
	return res
}

// endTransfer ends a transfer and tells its caller.
func (e *Engine) endTransfer(t *transfer, r *Result) {
	e.tell(t, r)
	e.close(t)
}

// tell gives the caller of a transfer its result, once.
func (e *Engine) tell(t *transfer, r *Result) {
	if !t.told {
		t.told = true
		e.out.Dones = append(e.out.Dones, Done{Op: t.op.id, Place: t.place, Result: *r})
	}
}

// close takes a transfer out of its operation, which is over with its last one.
func (e *Engine) close(t *transfer) {
	t.over = true
	if t.admitted {
		e.inFlight--
	}
	e.closed(t.op, 1)
}

// closed counts transfers of an operation that are over.
func (e *Engine) closed(o *op, n int) {
	if o.live -= n; o.live == 0 {
		o.over = true
		e.ops.Remove(uint64(o.id))
	}
}

// each calls f with every transfer of an operation that is not over.
func (e *Engine) each(o *op, f func(*transfer)) {
	for _, p := range slices.Clone(o.parts) {
		e.unfold(p.request)
	}
	for i := range o.transfers {
		if t := &o.transfers[i]; t.op != nil && !t.over {
			f(t)
		}
	}
}

// abandonTransfer answers a transfer at once with what is known. If it may have been applied it goes on without its caller,
// so that it is finished and not left to recovery.
func (e *Engine) abandonTransfer(t *transfer) {
	switch {
	case t.told:
	case t.coord.MayBeApplied():
		res := e.resultOf(t, txn.DecidedUnknown)
		e.tell(t, &res)
	default:
		e.giveUp(t)
	}
}

// giveUp ends a transfer with what is known.
func (e *Engine) giveUp(t *transfer) {
	var room [txn.MaxActions]txn.Action
	e.act(t, t.coord.GiveUp(room[:0]))
}

// expire ends a transfer's wait. What may have been applied is poisoned first.
func (e *Engine) expire(t *transfer) {
	if t.coord.Settling() && e.now < t.endTick {
		return // a refusal began the settling before the deadline
	}
	if t.coord.MayBeApplied() && !t.coord.Settling() {
		e.stepOf(t, Step{Text: "deadline passed: forcing a decision"})
		invariant.Sometimes("session: poisoned a transfer at its deadline")
		t.endTick = e.now + e.o.GraceTicks
		if t.op.graceEnds != t.endTick { // one timer for all that begin now
			t.op.graceEnds = t.endTick
			e.arm(e.o.GraceTicks, timerOp, uint64(t.op.id))
		}
	}
	var room [txn.MaxActions]txn.Action
	e.act(t, t.coord.Expire(room[:0]))
}

// unreachedTransfer ends a transfer that still cannot be sent, since one of its shards was never reached.
func (e *Engine) unreachedTransfer(t *transfer) {
	if !t.coord.MayBeApplied() && e.neverUp(t.coord.Participants()) {
		e.giveUp(t)
	}
}

// blameTransfer names the participant that kept a transfer from ending, and what was seen of it.
func (e *Engine) blameTransfer(t *transfer) (shard.ID, Cause, string) {
	parts := t.coord.Participants()
	if !t.admitted {
		return parts[0], CauseOverloaded, fmt.Sprintf("this client has reached its limit of %d transfers in flight", e.inFlight)
	}
	for _, p := range parts {
		if sh := e.shardBy(p); sh.busy || e.target(sh) == nil || sh.doubtful {
			return e.why(p)
		}
	}
	if sh := e.shardBy(parts[0]); sh.full && !t.coord.MayBeApplied() {
		return sh.id, CauseOverloaded, fmt.Sprintf("%s is slow, and %d transfers of this client are waiting for it", sh.id, sh.flying+len(sh.transfers))
	}
	p, ok := t.coord.Silent()
	if !ok {
		p = parts[0]
	}
	return e.why(p)
}
