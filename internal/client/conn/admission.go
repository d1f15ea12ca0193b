package conn

import "raftbank/internal/client/session"

// admission keeps calls out of the engine until it has room for them. The engine starts a deadline
// when it gets an operation, so a backlog inside it would expire before it is sent. Here a call
// waits for as long as its caller does, provided that the bank keeps answering.
//
// Room is freed when the loop has an outcome, not when a caller reads it, so no caller can block
// another. The loop owns an admission.
type admission struct {
	driver        *session.Driver[*link, part]
	limit         int
	deadlineTicks uint64

	inFlight int     // outcomes that the engine owes
	waiting  []*Call // oldest first; may include calls that were abandoned meanwhile
	now      uint64  // tick
	answered uint64  // tick at which the bank last gave an outcome
}

// part is what one operation of the engine carries out: a call, or the transfers of its batch from
// the position first on.
type part struct {
	*Call
	first uint32
}

// add begins a call, or makes it wait.
func (a *admission) add(k *Call) {
	k.open = 1
	if k.Batch != nil {
		k.open = k.Batch.Len()
	}
	if k.unsent = k.open; len(a.waiting) == 0 && a.inFlight+k.unsent <= a.limit {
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

// admit begins the waiting calls for which there is room, and reports whether there were any. A
// batch that does not fit is sent in parts, and other calls get their turn between them.
func (a *admission) admit() (began bool) {
	const maxParts = 8 // that share the room, since small requests are inefficient
	for len(a.waiting) > 0 {
		room, unsent := a.limit-a.inFlight, a.waiting[0].unsent
		if unsent > 0 && room < min(unsent, max(a.limit/maxParts, 1)) {
			break
		}
		k := a.pop()
		if unsent > 0 {
			a.begin(k, min(unsent, room))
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
	if k.open -= n; k.open == 0 {
		k.done <- struct{}{}
	}
}

// tick gives up the calls that have waited for a whole deadline in which the bank answered nothing.
// During an outage, each would otherwise wait for the deadlines of all calls before it.
func (a *admission) tick() {
	a.now++
	for len(a.waiting) > 0 && a.now-max(a.answered, a.waiting[0].waitTick) >= a.deadlineTicks {
		a.giveUp(a.pop())
	}
}

// giveUp ends what a call has not sent. It goes through the engine, which knows what such a result
// looks like for each kind of operation.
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

// abandon answers a call at once with what is known.
func (a *admission) abandon(k *Call) {
	a.giveUp(k)
	for _, id := range k.earlier {
		a.driver.Abandon(id)
	}
	a.driver.Abandon(k.number)
}
