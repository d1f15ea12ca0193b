package session

import (
	"slices"

	"raftbank/internal/core/wire"
)

// Under overload (overload.go), a transfer that a busy server refuses, or that waits behind too many
// others, ends as surely not applied after BusyTicks. This keeps the latency of accepted transfers
// low, and callers learn early that there is too much. Otherwise a transfer waits until its deadline.
//
// So that what is too much waits here, where it can be given up, and not in sockets, each shard has a window: how many
// transfers may be without an answer. It shrinks on BUSY, and when answers take long while the backlog grows, or a large part of the deadline; otherwise
// it grows. Under overload, a full window or a cut makes the shard crowded. As long as it is, the window is kept so small that answers take little
// longer than they usually do, and if the oldest transfer has waited for long, the newest go first: not all can be
// served in time, and those that have waited already are the ones to give up.

// Bounds of a window.
const (
	slowTicks   = 20  // answers that take longer are slow: 200 ms
	busyTicks   = 10  // between two cuts because of BUSY
	leastFlying = 512 // the window is never smaller
	leastCrowd  = 256 // of a crowded shard: enough to keep it busy, if answers take long for another reason than a queue
	calmTicks   = 50  // a shard for which nothing waits is not crowded any more: 500 ms
	lateTicks   = 10  // if the oldest has waited for longer in a crowd, the newest goes first: 100 ms

	stretchTicks   = 10   // over which the time of answers is averaged, at least
	stretchAnswers = 8    // likewise
	goalTimes      = 2    // in a crowd answers may take so many times as long as the quickest
	quickTicks     = 1000 // for how long at least the quickest answer is remembered: 10 s
)

// Times of pacing are in 1/256 ticks: the mean of many answers tells more than a tick.
const (
	tickParts = 256
	leastGoal = 2 * tickParts // 20 ms: shorter ones are mostly waits for a processor
	mostGoal  = slowTicks * tickParts
)

// pacing watches how long the answers of a shard take.
type pacing struct {
	begun   uint64 // tick at which the present stretch began
	ticks   uint64 // that its answers took
	answers uint64
	last    uint64 // ticks that the last answer took
	// The quickest answers of the present stretch of quickTicks and of the one before it, in ticks; quickest of all
	// answers, it shows what the way and the disk take, even if most wait in a queue.
	quick, quickBefore, quickBegun uint64
	crowded                        bool
	fullTick                       uint64 // when groups were left for the window's sake last
}

// mean ends a stretch that is long enough and returns its mean time in 1/256 ticks.
func (p *pacing) mean(now, took uint64) (uint64, bool) {
	p.ticks += took
	p.answers++
	if now < p.begun+stretchTicks || p.answers < stretchAnswers {
		return 0, false
	}
	mean := p.ticks * tickParts / p.answers
	p.begun, p.ticks, p.answers = now, 0, 0
	return mean, true
}

// note takes the time of one answer into the quickest ones.
func (p *pacing) note(now, took uint64) {
	switch {
	case p.quickBegun == 0:
		p.quick, p.quickBefore, p.quickBegun = took, took, now
	case now >= p.quickBegun+quickTicks:
		p.quick, p.quickBefore, p.quickBegun = took, p.quick, now
	default:
		p.quick = min(p.quick, took)
	}
}

// goal is how long an answer may take in a crowd, in 1/256 ticks. A time in whole ticks is on average half a tick more.
func (p *pacing) goal() uint64 {
	return min(max(goalTimes*(min(p.quick, p.quickBefore)*tickParts+tickParts/2), leastGoal), mostGoal)
}

// pace adapts a shard's window to the time that an answer took.
func (e *Engine) pace(sh *shardState, took uint64) {
	p := &sh.pacing
	if sh.full {
		p.fullTick = e.now
	}
	p.crowded = p.crowded && e.now < p.fullTick+calmTicks && e.overloaded()
	slow := took > slowTicks && (e.overloaded() || e.load.grown > 0 || took > e.o.DeadlineTicks/4)
	p.last = took
	if slow {
		e.shrink(sh, took)
	}
	p.note(e.now, took)
	mean, ok := p.mean(e.now, took)
	switch {
	case !p.crowded && sh.full && !slow:
		sh.window = min(sh.window+max(sh.window/8, leastFlying), e.o.MaxInFlight)
	case ok && p.crowded:
		e.steer(sh, mean)
	}
}

// steer moves the window of a crowded shard towards that with which answers take as long as they may.
func (e *Engine) steer(sh *shardState, mean uint64) {
	goal := sh.pacing.goal()
	switch {
	case mean > goal:
		sh.window = max(sh.window*int(max(goal, mean/2))/int(mean), leastCrowd)
	case sh.full:
		sh.window = min(sh.window+max(sh.window/16, 1), e.o.MaxInFlight)
	}
}

// shrink makes a window smaller than what flies, once in so many ticks: what was sent before a cut says nothing of it.
func (e *Engine) shrink(sh *shardState, ticks uint64) {
	least := leastFlying
	if sh.pacing.crowded {
		least = leastCrowd
	}
	if e.now-sh.cutTick >= ticks {
		sh.cutTick = e.now
		sh.window = max(min(sh.window, sh.flying)*3/4, least)
	}
	sh.pacing.crowded, sh.pacing.fullTick = e.overloaded(), e.now
}

// sendTransfers sends as many of a shard's transfers as its window has room for, and reports whether there were any.
func (e *Engine) sendTransfers(sh *shardState, to *serverState) bool {
	n := len(sh.transfers)
	take := max(min(n, sh.window-sh.flying), 0)
	from, size := 0, wire.MaxBatch
	if n > 0 && sh.pacing.crowded && e.overloaded() {
		size = max(sh.window/4, 1) // a window holds several requests, so that they can take turns
		if e.late(sh.transfers[0]) {
			from = n - take // the newest first
			for take > 0 && e.late(sh.transfers[from]) && sh.outnumbered(sh.transfers[from].op) {
				from, take = from+1, take-1
			}
		}
	}
	sh.full = take < n
	chosen := slices.DeleteFunc(slices.Clone(sh.transfers[from:from+take]), func(it *item) bool {
		if it.kind != itemTransfer {
			return true // poisoned meanwhile
		}
		it.queued = false
		return it.done()
	})
	if from == 0 {
		clear(sh.transfers[:take])
		sh.transfers = sh.transfers[take:]
	} else {
		sh.transfers = slices.Delete(sh.transfers, from, from+take)
	}
	for items := range requests(itemTransfer, chosen, size) {
		e.sendItems(to, itemTransfer, items)
	}
	e.shedWaiting(sh)
	return len(chosen) > 0
}

// late reports whether a transfer has waited for so long that in a crowd others are served in its place.
func (e *Engine) late(it *item) bool { return e.now-it.op.since > lateTicks }

// lands takes a request out of its shard's window.
func (r *request) lands() {
	r.server.shard.flying -= r.size
	r.size = 0
}

// shedWaiting ends those that have waited for too long for a shard's window, oldest first.
func (e *Engine) shedWaiting(sh *shardState) {
	for _, it := range sh.transfers {
		if it.kind == itemTransfer && !it.done() {
			e.noteWaiting(it.transfer, sh.pacing.last)
			if e.shed(it.transfer); !it.done() {
				return
			}
		}
	}
}

// forgetEnded drops the oldest transfers that have ended while they waited.
func (sh *shardState) forgetEnded() {
	for len(sh.transfers) > 0 && (sh.transfers[0].kind != itemTransfer || sh.transfers[0].done()) {
		sh.transfers[0] = nil
		sh.transfers = sh.transfers[1:]
	}
}

// outnumbered reports whether more transfers of others wait for a shard's window than it holds. What gives way in a crowd by
// this rule is shed by it too, so that nothing waits for no end.
func (sh *shardState) outnumbered(o *op) bool { return len(sh.transfers)-o.live > sh.window }

// shed ends a transfer that has waited for too long under overload, if nothing of it can have been appended.
func (e *Engine) shed(t *transfer) {
	if !e.overloaded() || t.coord.MayBeApplied() || e.now-t.op.since < e.o.BusyTicks {
		return
	}
	for _, p := range t.coord.Participants() {
		sh := e.shardBy(p)
		if sh.busy || !t.coord.Cross() && sh.full && sh.outnumbered(t.op) {
			e.overload()
			e.giveUp(t)
			return
		}
	}
}
