package replica

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/support/quota"
)

// refundReads bounds how many earlier refunds the ledger has to read in order to apply the refunds
// accepted in one tick. For each new refund, the shard that tracks the payment's refunds adds them
// all up, at up to 17 rows each. Without this limit, one batch of refunds could block every replica
// for seconds.
const refundReads = 4096

// refundPace counts the work of the refunds that a leader has accepted in the current tick.
type refundPace struct {
	tick     uint64
	reads    *quota.Quota              // nil before the first refund
	accepted map[ledger.TransferID]int // by payment
}

// mayRefund reports whether the caller's share of this tick allows another refund of a payment.
func (r *Replica) mayRefund(c call, payment ledger.TransferID) bool {
	p := &r.lead.refunds
	if p.reads == nil || p.tick != r.Group.Now() {
		*p = refundPace{tick: r.Group.Now(), reads: quota.New(refundReads), accepted: map[ledger.TransferID]int{}}
	}
	earlier := r.state.RefundCount(payment) + min(p.accepted[payment], ledger.MaxPartialRefunds)
	if !p.reads.Take(r.queries.holder(c.conn), 1+min(earlier, refundReads/8)) {
		r.Group.Counters["busy"]++
		r.throttled(c.conn, refundsQuota)
		return false
	}
	p.accepted[payment]++
	return true
}
