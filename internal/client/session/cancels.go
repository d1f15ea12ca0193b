package session

import (
	"cmp"
	"slices"

	"raftbank/internal/core/wire"
)

// A leader cancels only so many unknown ids per second, and refuses the others. If each of those
// were retried by itself, newer ones would use up the quota first. So after such a refusal the engine
// paces the cluster's cancellations: it sends them oldest first, at the rate of the quota. The
// cluster is healthy meanwhile, so their deadlines wait too.

const (
	// cancelShare is how many unknown ids a leader cancels per second for one token name.
	cancelShare    = wire.CancelQuota / 2
	cancelsPerTick = cancelShare / ticksPerSecond
	// quotaPauseTicks pass after a refusal. Each refusal makes the leader pause the connection, and so
	// delays payments.
	quotaPauseTicks = 20
	// quotaPatienceTicks is how long paced cancellations wait while the leader accepts none of them.
	quotaPatienceTicks = 10 * ticksPerSecond
)

// cancels queues the cancellations for one cluster.
type cancels struct {
	waiting []*item // by op.serial; may include items that are done
	// debt is the number of ids that the ticks have yet to repay. It is 0 unless the cluster is paced,
	// so pacing ends once the quota has been unused for a second.
	debt int
	// giveUpTick is the earliest at which a cancellation for this cluster times out. It moves when
	// pacing begins, and whenever the leader accepts paced cancellations.
	giveUpTick uint64
}

// isCancel reports whether the item can count against the quota.
func (it *item) isCancel() bool {
	return it.kind == itemCancel || it.kind == itemCall && it.server == nil && it.op.call.Cancels
}

func (c *cancels) paced() bool { return c.debt > 0 }

func (c *cancels) tick() { c.debt = max(0, c.debt-cancelsPerTick) }

func (c *cancels) add(it *item) {
	at, _ := slices.BinarySearchFunc(c.waiting, it, func(a, b *item) int { return cmp.Compare(a.op.serial, b.op.serial) })
	c.waiting = slices.Insert(c.waiting, at, it)
}

// take moves the items that may be sent now to the groups of their kinds.
func (c *cancels) take(groups *[itemKinds][]*item) {
	for len(c.waiting) > 0 && c.debt < cancelShare {
		it := c.waiting[0]
		c.waiting = removeNearFront(c.waiting, 0)
		it.queued = false
		if it.done() {
			continue
		}
		kind := it.requestKind()
		groups[kind] = append(groups[kind], it)
		if c.paced() {
			c.debt++
		}
	}
}

// accepted records that the leader has carried out a cancellation.
func (c *cancels) accepted(now uint64) {
	if c.paced() {
		c.giveUpTick = now + quotaPatienceTicks
	}
}

// onCancelQuota handles a request that the leader has refused because of the quota.
func (e *Engine) onCancelQuota(r *request) {
	c := &r.cluster.cancels
	if !c.paced() {
		c.giveUpTick = e.now + quotaPatienceTicks
	}
	c.debt = cancelShare + quotaPauseTicks*cancelsPerTick
	e.resend(r)
}

// postponeForQuota moves the deadline of an operation whose cancellation is paced, and reports
// whether it did.
func (e *Engine) postponeForQuota(o *op) bool {
	for _, it := range o.items {
		if until := it.cluster.cancels.giveUpTick; it.isCancel() && !it.closed && until > e.now {
			e.arm(until-e.now, timerOp, uint64(o.id))
			return true
		}
	}
	return false
}

// quotaAwaitedBy returns a cluster for whose quota an operation waits. It returns nil if there is
// none, or if the operation also waits for a cluster that does not work.
func (e *Engine) quotaAwaitedBy(o *op) (awaited *cluster) {
	for _, it := range o.items {
		switch {
		case !it.isCancel() || it.closed:
		case !e.isWorking(it.cluster):
			return nil
		case it.cluster.cancels.paced():
			awaited = it.cluster
		}
	}
	return awaited
}
