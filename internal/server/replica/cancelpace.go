package replica

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/quota"
)

// cancelPace counts the unknown ids that were cancelled in the current second.
type cancelPace struct {
	began uint64       // tick at which that second began
	ids   *quota.Quota // nil before the first cancellation
}

// mayCancel reports whether the ids may be cancelled now. It replies BUSY if the caller has used up
// its share of the rate limit on cancelling unknown ids, or if another shard has not answered this
// leader's greeting yet (see greet.go).
func (r *Replica) mayCancel(c call, ids []ledger.TransferID) bool {
	unknown, p := 0, &r.cancels
	for _, id := range ids {
		if _, known := r.state.Lookup(id); !known {
			unknown++
		}
	}
	if p.ids == nil || r.Group.Now()-p.began >= cancelTicks {
		*p = cancelPace{began: r.Group.Now(), ids: quota.New(maxCancels)}
	}
	if unknown > 0 && !p.ids.Take(r.queries.holder(c.conn), unknown) {
		r.refuse(c, cancelsQuota, fmt.Sprintf("rate limit reached: %s cancels at most %d unknown ids per second", r.options.Shard, wire.CancelQuota))
		return false
	}
	if why := r.waitsForGreetings(); why != "" {
		r.busy(c, why)
		return false
	}
	return true
}
