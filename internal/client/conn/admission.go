package conn

import "raftbank/internal/client/session"

// admission queues calls until the engine has capacity for them. The engine starts an operation's
// deadline when it gets the operation, so a backlog inside the engine would expire before it is
// sent. A call in this queue waits for as long as its caller does, provided that the bank keeps
// answering.
//
// Capacity is freed when the loop has an outcome, not when a caller reads it, so no caller can
// block another. Only the loop uses an admission.
type admission struct {
	driver        *session.Driver[*link, part]
	limit         int
	deadlineTicks uint64

	inFlight int     // outcomes that the engine has yet to report
	waiting  []*Call // oldest first; may include calls that were abandoned meanwhile
	now      uint64  // the current tick
	answered uint64  // the tick of the last outcome that came from the bank
}

// part is the portion of a call that one operation of the engine carries out: either the whole
// call, or a range of its batch. first is the position at which that range begins.
type part struct {
	*Call
	first uint32
}

// add begins a call, or makes it wait.
func (a *admission) add(k *Call) {
	k.pending = 1
	if k.Batch != nil {
		k.pending = k.Batch.Len()
	}
	if k.unsent = k.pending; len(a.waiting) == 0 && a.inFlight+k.unsent <= a.limit {
		a.begin(k, k.unsent)
		return
	}
	a.push(k)
}

func (a *admission) push(k *Call) {
	k.waitTick = a.now
	a.waiting = append(a.waiting, k)
}

func (a *admission) pop() *Call {
	k := a.waiting[0]
	a.waiting[0], a.waiting = nil, a.waiting[1:]
	return k
}

// begin passes the next n transfers of a batch, or another call, to the engine.
func (a *admission) begin(k *Call, n int) {
	p := part{Call: k}
	a.driver.ActFor(k.caller)
	if k.Batch == nil {
		k.number = k.Begin(a.driver.Engine)
	} else {
		first := k.Batch.Len() - k.unsent
		p.first = uint32(first)
		if first > 0 {
			k.earlier = append(k.earlier, k.number)
		}
		k.number = k.Batch.Begin(a.driver.Engine, first, first+n)
	}
	k.unsent -= n
	a.inFlight += n
	a.driver.Await(k.number, n, p)
}

// admit begins as many waiting calls as the limit allows, and reports whether it began any. A batch
// that does not fit is sent in parts, and other calls get their turn between them.
func (a *admission) admit() (began bool) {
	const maxParts = 8 // a part is at least 1/maxParts of the limit, since small requests are inefficient
	for len(a.waiting) > 0 {
		free, unsent := a.limit-a.inFlight, a.waiting[0].unsent
		if unsent > 0 && free < min(unsent, max(a.limit/maxParts, 1)) {
			break
		}
		k := a.pop()
		if unsent > 0 {
			a.begin(k, min(unsent, free))
			began = true
			if k.unsent > 0 {
				a.push(k)
			}
		}
	}
	return began
}

// ended counts n outcomes of a call, and wakes its caller after the last one. answered says that
// they come from the bank.
func (a *admission) ended(k *Call, n int, answered bool) {
	a.inFlight -= n
	if answered {
		a.answered = a.now
	}
	if k.pending -= n; k.pending == 0 {
		k.done <- struct{}{}
	}
}

// tick gives up the calls that have waited for a whole deadline in which the bank answered nothing.
// During an outage, each call would otherwise wait for the deadlines of all calls before it.
func (a *admission) tick() {
	a.now++
	for len(a.waiting) > 0 && a.now-max(a.answered, a.waiting[0].waitTick) >= a.deadlineTicks {
		a.giveUp(a.pop())
	}
}

// giveUp fails the unsent part of a call. It passes that part to the engine and abandons it at
// once, because only the engine knows the right result for each kind of operation.
func (a *admission) giveUp(k *Call) {
	if k.unsent > 0 {
		a.begin(k, k.unsent)
		a.driver.Abandon(k.number)
	}
}

// giveUpAll is giveUp for every waiting call.
func (a *admission) giveUpAll() {
	for len(a.waiting) > 0 {
		a.giveUp(a.pop())
	}
}

// abandon ends a call immediately, with the outcomes that are known so far.
func (a *admission) abandon(k *Call) {
	a.giveUp(k)
	for _, id := range k.earlier {
		a.driver.Abandon(id)
	}
	a.driver.Abandon(k.number)
}
