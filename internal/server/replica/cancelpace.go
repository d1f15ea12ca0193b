package replica

import (
	"fmt"

	"raftbank/internal/core/ledger"
)

const (
	// maxCancels is how many ids that it does not know a shard cancels in a second. Each becomes a row for ever, and costs its
	// sender nothing.
	maxCancels = 1000
	// cancelTicks is that second, in ticks of the leader.
	cancelTicks = 20
)

// cancelPace counts what was cancelled in the present second.
type cancelPace struct {
	began uint64 // tick
	left  int
	had   map[uint64]int // by connection
}

// mayCancel answers BUSY if too many ids were cancelled that nobody knows. Nobody gets more than is left for others.
// It also answers BUSY until the other shards have answered this leader's greeting.
func (r *Replica) mayCancel(c call, ids []ledger.TransferID) bool {
	unknown, p := 0, &r.cancels
	for _, id := range ids {
		if _, known := r.state.Lookup(id); !known {
			unknown++
		}
	}
	if p.had == nil || r.Group.Now()-p.began >= cancelTicks {
		*p = cancelPace{began: r.Group.Now(), left: maxCancels, had: map[uint64]int{}}
	}
	if unknown > 0 && p.had[c.conn]+unknown > p.left {
		r.refuse(c, fmt.Sprintf("rate limit reached: %s cancels at most %d unknown ids per second", r.options.Shard, maxCancels))
		return false
	}
	p.had[c.conn] += unknown
	p.left -= unknown
	if why := r.waitsForGreetings(); why != "" {
		r.busy(c, why)
		return false
	}
	return true
}
