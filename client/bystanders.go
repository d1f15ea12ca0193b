package client

import (
	"sync"
	"time"

	"raftbank/internal/core/shard"
)

// lateFor is how long a cluster stays marked as late.
const lateFor = 2 * time.Second

// bystanders remembers the clusters that recently answered too late when GetTransfer asked about a
// transfer in which they took no part. Later lookups do not wait for a marked cluster unless it is
// a participant, so an outage does not slow down every lookup. It is safe for concurrent use.
type bystanders struct {
	lateAt sync.Map // time.Time by shard.ID
}

func (b *bystanders) noteLate(s shard.ID) { b.lateAt.Store(s, time.Now()) }

func (b *bystanders) isLate(s shard.ID) bool {
	at, ok := b.lateAt.Load(s)
	return ok && time.Since(at.(time.Time)) < lateFor
}
