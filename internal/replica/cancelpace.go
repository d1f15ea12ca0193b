package replica

import (
	"fmt"

	"raftbank/internal/wire"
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
func (r *Replica) mayCancel(c call, m *wire.CancelRequest) bool {
	unknown, p := 0, &r.cancels
	for _, id := range m.IDs {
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
	return true
}
