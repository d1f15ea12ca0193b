package client

import (
	"sync"
	"time"

	"raftbank/internal/core/shard"
)

// lateFor is how long lookups stop waiting for a bystander that has not answered in time.
const lateFor = 2 * time.Second

// bystanders remembers the clusters that were too late for the lookup of a transfer in which they
// take no part, so that an outage does not slow down every lookup. It is safe for concurrent use.
type bystanders struct {
	lateAt sync.Map // time.Time by shard.ID
}

func (b *bystanders) noteLate(s shard.ID) { b.lateAt.Store(s, time.Now()) }

func (b *bystanders) isLate(s shard.ID) bool {
	at, ok := b.lateAt.Load(s)
	return ok && time.Since(at.(time.Time)) < lateFor
}
