package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// Reading a damaged block of the history panics. The functions in this file recover from that panic
// in places where nothing has been modified yet, and make the client retry. Anywhere else, the
// panic reaches the replica's owner, which must then call Abandon.

// Damage reports damaged blocks of the history to a replica.
type Damage interface {
	// Known reports whether any block is known to be damaged.
	Known() bool
	// Cause returns the damage behind a recovered panic, or nil. Any goroutine may call it.
	Cause(recovered any) error
	// Delays records that a request is waiting for the repair of a Cause, and returns the message
	// for its caller.
	Delays(cause error) string
}

// tryRead calls read, and returns the damage that interrupted it, or nil. If d is nil, it does not
// recover from panics.
func tryRead(d Damage, read func()) (cause error) {
	if d != nil {
		defer func() {
			v := recover()
			if v == nil {
				return
			}
			cause = d.Cause(v)
			if cause == nil {
				panic(v)
			}
		}()
	}
	read()
	return nil
}

// answerOrDelay calls answer, and replies BUSY if that hits a damaged block. BUSY promises that the
// request had no effect, so answer must not read the history after it has proposed anything.
func (r *Replica) answerOrDelay(c call, answer func()) {
	if c == (call{}) { // the replica's own work, which no caller would retry
		answer()
		return
	}
	if cause := tryRead(r.options.Damage, answer); cause != nil {
		r.delay(c, cause)
	}
}

// delay replies BUSY to a request that needs a damaged block. Clients of every release retry such a
// request without delaying their other payments. A partial answer is dropped, because the client
// would take a missing id for an unknown one.
func (r *Replica) delay(c call, cause error) {
	*r.answers.get(c) = answer{}
	r.busy(c, r.options.Damage.Delays(cause))
}

// delayItem calls read and reports whether it hit a damaged block. If so, it answers w's item with
// DEFER, so that the caller retries it. The request's other items are not affected.
func (r *Replica) delayItem(w waiter, read func()) bool {
	cause := tryRead(r.options.Damage, read)
	if cause == nil {
		return false
	}
	r.options.Damage.Delays(cause)
	r.answers.result(w.call, w.item, &ledger.Result{Code: ledger.ResultDefer})
	return true
}

// damaged reports whether the history has known damage. The leader must then read the rows that a
// command needs before it proposes the command. If no replica had those rows intact, applying the
// entry would stop the whole cluster.
func (r *Replica) damaged() bool { return r.options.Damage != nil && r.options.Damage.Known() }

// Abandon shuts down a replica that a panic has interrupted. It does not read the state, in which
// an entry may be only partly applied. All waiting clients get the given text and LOST, the only
// status that promises nothing about the outcome.
func (r *Replica) Abandon(text string) Output {
	calls := slices.Concat(r.answers.order, r.queue.calls(), r.reads.drop(), r.settling.calls(), r.recounts.calls(), r.lead.old.calls())
	for _, w := range r.lead.finalWaits {
		calls = append(calls, w.call)
	}
	for _, w := range r.withheld.replies {
		calls = append(calls, w.call)
	}
	for _, j := range r.jobs.all() {
		calls = append(calls, j.calls...)
	}
	calls = append(calls, r.queries.drop(func(*queuedQuery) bool { return true })...)
	out := Output{Events: r.out.Events, Fatal: r.out.Fatal, Alarm: r.out.Alarm}
	answered := map[call]bool{{}: true}
	for _, c := range calls {
		if c.server == 0 && !answered[c] {
			answered[c] = true
			reply := &wire.Reply{Request: c.request, Status: wire.StatusLost, Text: text}
			out.Sends = append(out.Sends, Send{Conn: c.conn, Message: reply})
		}
	}
	return out
}
