package lane

import (
	"slices"

	"raftbank/internal/core/wire"
)

const (
	// lateTicks is the wait after which a transfer yields to newer ones in a congested lane.
	lateTicks = 10
	// bulkRequests is the number of whole batches that may be in flight however small the window
	// is. A batch larger than the window would otherwise be cut into many small requests just when
	// its cluster is slow.
	bulkRequests = 4
)

// Entry is a queued transfer.
type Entry interface {
	// Pending reports whether the transfer still needs to be sent through the lane.
	Pending() bool
	// StartTick returns when the transfer was submitted.
	StartTick() uint64
	// BatchSize returns how many transfers of its batch have not ended, itself included.
	BatchSize() int
}

// Lane is the queue and the window of one cluster. It is not safe for concurrent use.
type Lane[E Entry] struct {
	queue  []E // oldest first
	window window
}

// New returns an empty lane whose window starts at maxWindow transfers and does not grow beyond it.
func New[E Entry](load *Load, maxWindow int) *Lane[E] {
	l := &Lane[E]{window: window{load: load, size: maxWindow, maxSize: maxWindow}}
	load.windows = append(load.windows, &l.window)
	return l
}

// Push queues a transfer. The caller limits the number of transfers.
func (l *Lane[E]) Push(e E) { l.queue = append(l.queue, e) }

// Queued returns the length of the queue, which may include entries that are no longer pending.
func (l *Lane[E]) Queued() int { return len(l.queue) }

// InFlight returns the number of transfers that were sent and not released.
func (l *Lane[E]) InFlight() int { return l.window.inFlight }

// Full reports whether the last Take left transfers in the queue.
func (l *Lane[E]) Full() bool { return l.window.full }

// CanBypass reports whether a batch of n transfers may be sent at once, without being queued.
func (l *Lane[E]) CanBypass(n int) bool {
	return len(l.queue) == 0 && l.window.inFlight+n <= max(l.window.size, bulkRequests*n)
}

// Trim drops the entries at the front of the queue that are no longer pending.
func (l *Lane[E]) Trim() {
	n := 0
	for n < len(l.queue) && !l.queue[n].Pending() {
		n++
	}
	l.dropFront(n)
}

func (l *Lane[E]) dropFront(n int) {
	clear(l.queue[:n])
	l.queue = l.queue[n:]
}

// Take removes as many entries as fit into the window, and returns them in a new slice together
// with the largest number that one request should carry. Some of them may no longer be pending.
//
// The oldest entries go first. The exception is a congested lane whose oldest entry is late: not
// all transfers can be served in time, so the newest go first and the late ones are left to Shed.
func (l *Lane[E]) Take(now uint64) (entries []E, perRequest int) {
	w, queued := &l.window, len(l.queue)
	from, n := 0, max(min(queued, w.size-w.inFlight), 0)
	perRequest = wire.MaxBatch
	if queued > 0 && w.congested && w.load.Overloaded(now) {
		perRequest = max(w.size/4, 1) // several requests per window, so that they overlap
		late := func(e E) bool { return now-e.StartTick() > lateTicks }
		if late(l.queue[0]) {
			from = queued - n
			for n > 0 && late(l.queue[from]) && l.Backlogged(l.queue[from].BatchSize()) {
				from, n = from+1, n-1
			}
		}
	}
	w.full = n < queued
	entries = slices.Clone(l.queue[from : from+n])
	if from == 0 {
		l.dropFront(n)
	} else {
		l.queue = slices.Delete(l.queue, from, from+n)
	}
	return entries, perRequest
}

// Backlogged reports whether the queue exceeds the window, not counting a batch of the given size.
// A large batch that fills the queue by itself is not overload. Take uses this rule to skip late
// transfers. The caller must use the same rule to give transfers up, or a skipped transfer would be
// neither sent nor given up.
func (l *Lane[E]) Backlogged(batchSize int) bool { return len(l.queue)-batchSize > l.window.size }

// Shed passes the pending entries to giveUp, oldest first, and stops at the first entry that giveUp
// leaves pending. It also marks the client as overloaded if an entry has waited for nearly its
// whole deadline.
func (l *Lane[E]) Shed(now uint64, giveUp func(E)) {
	for _, e := range l.queue {
		if !e.Pending() {
			continue
		}
		l.window.load.observeWait(now, e.StartTick(), l.window.latency.lastTicks)
		giveUp(e)
		if e.Pending() {
			return
		}
	}
}

// Sent counts n transfers against the window.
func (l *Lane[E]) Sent(n int) { l.window.inFlight += n }

// Release stops counting n transfers, because their request was answered, lost or replaced.
func (l *Lane[E]) Release(n int) { l.window.inFlight -= n }

// Answered adapts the window to the time that a request took. Call it before releasing the request.
func (l *Lane[E]) Answered(now, tookTicks uint64) { l.window.adapt(now, tookTicks) }

// Busy shrinks the window because a server has refused a request as BUSY.
func (l *Lane[E]) Busy(now uint64) {
	l.window.load.busy = true
	l.window.shrink(now, busyCutTicks)
}
