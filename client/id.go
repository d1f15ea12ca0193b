package client

import (
	"crypto/rand"
	"sync"

	"github.com/oklog/ulid/v2"

	"raftbank/internal/core/ledger"
)

// ids draws ULIDs that ascend even within a millisecond: there each is the last one plus one.
var ids = struct {
	sync.Mutex
	// guarded by the mutex
	last   ulid.ULID
	random *ulid.MonotonicEntropy
}{random: ulid.Monotonic(rand.Reader, 1)}

// NewID draws a ULID. Any goroutine may call it.
func NewID() ID {
	ids.Lock()
	defer ids.Unlock()
	return nextID(ulid.Now())
}

// drawIDs gives every record without an id one.
func drawIDs(rs []ledger.Record) {
	ids.Lock()
	defer ids.Unlock()
	now := ulid.Now()
	for i := range rs {
		if rs[i].ID().IsZero() {
			rs[i].SetID(ledger.TransferID(nextID(now)))
		}
	}
}

// nextID draws an id. A clock that was set back counts as standing still. The caller holds the mutex.
func nextID(now uint64) ID {
	now = max(now, ids.last.Time())
	// Neither can fail: the year is before 10,889, and 80 random bits do not run over within a millisecond.
	_ = ids.last.SetTime(now)
	_ = ids.random.MonotonicRead(now, ids.last[6:])
	return ID(ids.last)
}
