package replica

// A moment (a point in time) is final on a shard once no further payment can be dated at or before
// it there. A query about the past waits for that, so that its result cannot change. These are the
// limits of the wait.
const (
	finalTicks   = 20            // the longest wait: 1 s
	finalAheadNs = 1_000_000_000 // a moment further in the future is not waited for
	maxFinalWait = 4096          // requests that wait at a time
)

// finalWait is a request that waits for a moment to become final on this shard.
type finalWait struct {
	call  call
	atNs  int64
	until uint64 // tick at which it stops waiting
	then  func()
}

// whenFinal runs the callback as soon as the moment atNs is final on this shard. It also runs it if
// the wait times out or the moment is too far in the future, so the callback must check
// State.Final. If the request is rejected or leadership is lost, c gets that status and the
// callback does not run. Only a leader may call whenFinal.
func (r *Replica) whenFinal(c call, atNs int64, then func()) {
	switch {
	case r.state.Final(atNs) || atNs > max(r.Group.Time(), r.timeNs, r.state.BookNs())+finalAheadNs:
		then()
	case len(r.lead.finalWaits) >= maxFinalWait:
		r.busy(c, "too many requests are waiting for a moment to become final")
	default:
		r.lead.finalWaits = append(r.lead.finalWaits, finalWait{call: c, atNs: atNs, until: r.Group.Now() + finalTicks, then: then})
	}
}

// advanceBookTime proposes an empty entry if a request waits for a moment that the clocks have
// passed but the book time has not. The book time is the time that the shard gives its new rows,
// and it advances only with log entries. An idle bank without such requests writes nothing.
// advanceBookTime runs only once per tick, so readers cannot fill the log.
func (r *Replica) advanceBookTime() {
	if len(r.lead.finalWaits) == 0 || len(r.queue.open)+len(r.queue.proposed) > 0 {
		return
	}
	nowNs := r.Group.Time()
	for _, w := range r.lead.finalWaits {
		if r.state.BookNs() <= w.atNs && w.atNs < nowNs {
			r.queue.open = append(r.queue.open, &proposal{})
			return
		}
	}
}

// serveFinalWaits resumes the requests whose moment is final, or that have waited long enough.
func (r *Replica) serveFinalWaits() {
	waits := r.lead.finalWaits
	if len(waits) == 0 {
		return
	}
	r.lead.finalWaits = nil
	finalBeforeNs := r.state.FinalBeforeNs()
	for _, w := range waits {
		if w.atNs < finalBeforeNs || r.Group.Now() >= w.until {
			r.answerOrDelay(w.call, w.then)
		} else {
			r.lead.finalWaits = append(r.lead.finalWaits, w)
		}
	}
}
