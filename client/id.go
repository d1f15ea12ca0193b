package client

import (
	"crypto/rand"
	"sync"

	"github.com/oklog/ulid/v2"

	"raftbank/internal/core/ledger"
)

// ID is the 128-bit id of a transfer. Any value but zero is valid; ids that are ordered by time, as NewID draws
// them, take the least memory and disk space on the servers.
type ID [16]byte

// ParseID reads a ULID (26 characters) or a UUID (with or without dashes).
func ParseID(text string) (ID, error) {
	id, err := ledger.ParseTransferID(text[:min(len(text), 100)]) // no id is that long, and the error quotes it
	return ID(id), err
}

// String returns the 26-character ULID text.
func (id ID) String() string { return ledger.TransferID(id).String() }

// IsZero reports whether the id is unset.
func (id ID) IsZero() bool { return id == ID{} }

// MarshalText implements encoding.TextMarshaler: JSON has the text of String.
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *ID) UnmarshalText(text []byte) (err error) {
	*id, err = ParseID(string(text))
	return err
}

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
