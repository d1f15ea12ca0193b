package session

import (
	"slices"

	"raftbank/internal/core/shard"
)

// timerKind tells timers apart.
type timerKind uint8

const (
	timerOp       timerKind = 1 + iota // an operation's deadline or grace
	timerRequest                       // a request without an answer
	timerReach                         // an operation needs a shard that was never reached
	timerPatience                      // a resolution goes on with the shards that answered
	timerAudit                         // an audit tries its next number
	timerBusy                          // transfers have waited for long, perhaps for a busy server
)

// timer names what it is for by number, so that it keeps nothing alive that is over: count of a kind, whose numbers
// follow each other from id on.
type timer struct {
	kind  timerKind
	count uint32
	id    uint64
}

// delayed is an item that goes out again later.
type delayed struct {
	tick uint64
	item *item
}

// arm sets a timer. One entry holds those of operations that were begun one after the other.
func (e *Engine) arm(ticks uint64, kind timerKind, id uint64) {
	at := e.now + max(ticks, 1)
	due := e.timers[at]
	if n := len(due) - 1; n >= 0 && due[n].kind == kind && due[n].id+uint64(due[n].count) == id {
		due[n].count++
		return
	}
	e.timers[at] = append(due, timer{kind: kind, id: id, count: 1})
}

func (e *Engine) fire(kind timerKind, id uint64) {
	if kind == timerRequest {
		if r := e.requests.Get(id); r != nil {
			e.unanswered(r)
		}
		return
	}
	o := e.ops.Get(id)
	if o == nil {
		return
	}
	switch kind {
	case timerOp:
		if o.kind == opTransfer {
			e.each(o, func(t *transfer) {
				if t.coord.Settling() || e.now >= o.since+e.o.DeadlineTicks {
					e.expire(t)
				}
			})
		} else {
			e.expireOp(o)
		}
	case timerReach:
		if o.kind == opTransfer {
			e.each(o, e.unreachedTransfer)
		} else if e.neverUp(o.needs()) {
			e.fail(o)
		}
	case timerBusy:
		if o.parts == nil { // they have been sent
			e.each(o, e.shed)
		}
	case timerPatience:
		e.impatient(o)
	case timerAudit:
		e.resumeAudit(o)
	default:
		panic("unreachable: timer kind")
	}
}

// expireOp ends an operation that is no transfer with what is known.
func (e *Engine) expireOp(o *op) {
	if o.kind == opSettle {
		e.resolutionTimeout(o)
	} else {
		e.fail(o)
	}
}

// reachTicks is how long an operation waits for a shard that this client has never reached. A shard
// that it has reached may be electing a leader, which is worth the whole deadline.
const reachTicks = 100

// armReach arms the timer if one of the shards that a call or an audit needs was never reached.
func (e *Engine) armReach(o *op) {
	if e.neverUp(o.needs()) {
		e.arm(reachTicks, timerReach, uint64(o.id))
	}
}

// needs returns the shards without which a call or an audit cannot go on.
func (o *op) needs() []shard.ID {
	switch o.kind {
	case opCall:
		return []shard.ID{o.call.Shard}
	case opAudit:
		var ids []shard.ID
		for _, sh := range o.audit.open { // the others may never have been asked
			ids = append(ids, sh.id)
		}
		return ids
	}
	return nil
}

// neverUp reports whether one of the shards was never reached.
func (e *Engine) neverUp(ids []shard.ID) bool {
	return slices.ContainsFunc(ids, func(id shard.ID) bool {
		sh := e.shardBy(id)
		return sh != nil && !sh.everUp
	})
}

// retryLater sends an item again after some ticks.
func (e *Engine) retryLater(it *item, ticks uint64) {
	e.delayed = append(e.delayed, delayed{tick: e.now + ticks, item: it})
}

func (e *Engine) tickDelayed() {
	e.delayed = slices.DeleteFunc(e.delayed, func(d delayed) bool {
		if d.tick > e.now {
			return false
		}
		e.requeue(d.item)
		return true
	})
}

// unanswered handles a request that has waited for AnswerTicks. As long as its server shows life it gets more
// time: it is only slow, and a copy would come on top of what it is slow with. If it is silent, another replica is
// asked who leads. The request stays open: a late answer counts.
func (e *Engine) unanswered(r *request) {
	if !r.alive() {
		e.forget(r)
		return
	}
	srv := r.server
	e.arm(e.o.AnswerTicks, timerRequest, r.id)
	if r.kind == itemCall && r.items[0].server != nil {
		return // one server was asked for: nobody else can answer
	}
	if r.copied || srv.heard+e.o.AnswerTicks > e.now {
		return
	}
	e.unfold(r)
	if !r.silent {
		r.silent = true
		srv.suspectUntil = e.now + 2*e.o.AnswerTicks
		if srv.shard.leader == srv {
			srv.shard.lookElsewhere()
			srv.shard.doubtful = true
		}
	}
	if r.kind != itemTransfer && r.kind != itemPrepare {
		e.resend(r) // a question, or a FINISH, of which nobody waits for the answer
		return
	}
	if l := srv.shard.leader; l != nil && l != srv && !srv.shard.doubtful {
		e.copy(r)
		return
	}
	if !slices.Contains(srv.shard.silent, r) {
		srv.shard.silent = append(srv.shard.silent, r)
	}
	e.probe(srv.shard)
}

// copy sends what is open of a request to the leader, once: the copy has a timer of its own.
func (e *Engine) copy(r *request) {
	r.copied = true
	r.lands()
	e.resend(r)
}

// quiet reports whether a shard's requests wait for a silent server: until it is known who leads, nothing large
// is sent to anybody else.
func (e *Engine) quiet(sh *shardState) bool {
	sh.silent = slices.DeleteFunc(sh.silent, func(r *request) bool { return e.requests.Get(r.id) != r || !r.alive() })
	return len(sh.silent) > 0
}

// awake takes a sign of life: who sent it may answer yet.
func (e *Engine) awake(s *serverState) {
	s.heard, s.suspectUntil, s.failures = e.now, 0, 0
	s.shard.silent = slices.DeleteFunc(s.shard.silent, func(r *request) bool {
		if r.server == s {
			r.silent = false
		}
		return r.server == s
	})
}

// served notes that a shard's leader does its work. What is open at servers that are silent goes to it too.
func (e *Engine) served(by *serverState) {
	sh := by.shard
	sh.leader = by
	sh.hops, sh.refusals = 0, 0
	sh.doubtful, sh.busy, sh.text = false, false, ""
	silent := sh.silent
	sh.silent = nil
	for _, r := range silent {
		if e.requests.Get(r.id) == r {
			e.copy(r)
		}
	}
}
