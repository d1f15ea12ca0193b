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

// delay is delayFor if the request has only one item, or it is not known which has met the damage.
func (r *Replica) delay(c call, cause error) { r.delayFor(c, prereads{{failure: cause}}) }

// delayFor replies BUSY to a request whose items need damaged blocks. Clients of every release retry
// such a request without delaying their other payments. A partial answer is dropped, because the
// client would take a missing id for an unknown one.
func (r *Replica) delayFor(c call, damaged prereads) {
	ans := r.answers.get(c)
	*ans = answer{call: c}
	r.busy(c, r.options.Damage.Delays(damaged[0].failure))
	for _, p := range damaged {
		ans.refusal.Damaged = append(ans.refusal.Damaged, p.item)
	}
}

// delayItem answers one item with DEFER, so that the caller retries it. The request's other items
// are not affected. The reason is ReasonTimedOut if the item's id is known to have no outcome, and
// otherwise ReasonNone, which promises nothing.
func (r *Replica) delayItem(c call, item uint32, cause error, reason ledger.Reason) {
	r.answers.result(c, item, &ledger.Result{Code: ledger.ResultDefer, Reason: reason})
	r.answers.ok(c).Text = r.options.Damage.Delays(cause)
}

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
