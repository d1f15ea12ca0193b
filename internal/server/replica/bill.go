package replica

import "raftbank/internal/support/invariant"

// bill tracks what one query costs. The query is first charged its estimate, which assumes a full
// page. Once its reply is known, it gets back what it has not used.
type bill struct {
	cost
	borrowed bool     // it uses spare time
	payer    *backlog // nil if the query is cheap or has borrowed its time, and after the refund
	// loopWork is what the query has taken of the turn that admitted it. It is the whole estimate
	// unless the handler has run in that turn.
	loopWork int
	visited  int // as in view.View
}

// chargeTo charges the estimate to the allowance of a backlog's holder.
func (b *bill) chargeTo(payer *backlog) {
	b.payer = payer
	payer.rotation.allowance.charge(payer.holder, b.work)
}

// ranHandler records how many accounts the handler has visited, and the work for its result.
func (b *bill) ranHandler(visited, resultWork int) {
	b.visited = visited
	b.loopWork = b.work - b.unused(resultWork)
}

// unused returns the part of the estimate that a result has not needed.
func (b *bill) unused(resultWork int) int {
	invariant.Check(b.pageWork < b.work, "every query costs something")
	return max(b.pageWork-resultWork-b.visited/filterWork, 0)
}

// refund returns to the payer what a reply with this body has not used.
func (b *bill) refund(body []byte) {
	if b.payer == nil {
		return
	}
	if work := b.unused(replyWork(body)); work > 0 {
		c := b.payer.rotation
		c.allowance.refund(b.payer.holder, work)
		c.stalled = false
	}
	b.payer = nil
}

// replyWork returns the work for the items of a page. It uses their size, so that no handler has to
// count them.
func replyWork(body []byte) int { return len(body) / replyBytesWork }
