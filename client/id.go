package client

import (
	"crypto/rand"
	"sync"

	"github.com/oklog/ulid/v2"

	"raftbank/internal/core/ledger"
)

// ids generates ascending ULIDs. Within one millisecond, each is the previous one plus one.
var ids = struct {
	sync.Mutex
	// guarded by the mutex
	last   ulid.ULID
	random *ulid.MonotonicEntropy
}{random: ulid.Monotonic(rand.Reader, 1)}

// NewID generates a unique id, a ULID. The ids of one process ascend. It is safe for concurrent
// use.
func NewID() ID {
	ids.Lock()
	defer ids.Unlock()
	return nextID(ulid.Now())
}

// drawIDs generates an id for every record that has none.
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

// nextID generates an id. If the clock was set back, it keeps the previous id's time. The caller
// holds the mutex.
func nextID(now uint64) ID {
	now = max(now, ids.last.Time())
	// Neither call can fail: the year is before 10,889, and the 80 random bits do not overflow
	// within a millisecond.
	_ = ids.last.SetTime(now)
	_ = ids.random.MonotonicRead(now, ids.last[6:])
	return ID(ids.last)
}
