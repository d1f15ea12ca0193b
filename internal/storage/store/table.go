package store

import (
	"bytes"
	"iter"
	"maps"
	"slices"

	"raftbank/internal/support/invariant"
)

// Table is the key-value store that holds the id index and the checkpoints. It has no write-ahead
// log. After a crash it contains a prefix of the batches that were applied, including at least all
// those before the last Flush. Batches are atomic and are never reordered.
//
// All methods except Close may be called concurrently.
type Table interface {
	// Get appends the value of key to into. ok is false if the key does not exist.
	Get(key, into []byte) (value []byte, ok bool, err error)
	// Apply makes a batch visible immediately. It is durable after the next Flush at the latest.
	Apply(b Batch) error
	// Ingest makes a sorted run visible and durable before it returns. The run may thus become
	// durable before batches that were applied earlier, so it must not share keys with them.
	Ingest(r Run) error
	// Append is Ingest, but each value is added to the value that its key already has. The result is
	// the concatenation of all of them, in no particular order.
	Append(r Run) error
	// Stage writes keys that are neither visible nor durable before Commit. A crash or Close discards
	// them. Keys must ascend, also from one call to the next, and be in no batch that was applied
	// since the last Flush. Calls of Stage and Commit must not overlap.
	Stage(b Batch) error
	// Commit makes everything that was staged visible and durable in one step.
	Commit() error
	// Scan calls each for every key in [from, to) in ascending order, and stops at the first error.
	// Key and value are valid only during the call.
	Scan(from, to []byte, each func(key, value []byte) error) error
	// Flush returns once everything that was applied before is durable.
	Flush() error
	// View returns a snapshot of the table. It must be closed before the table is.
	View() (View, error)
	// Health returns the error that has stopped the table's background work, or nil. After such an
	// error, Flush may never return.
	Health() error
	// Close closes the table. Batches that were not flushed may be lost.
	Close() error
}

// View is a read-only snapshot of a Table. It must be used only by the goroutine that owns the
// table.
type View interface {
	// Get is Table.Get.
	Get(key, into []byte) (value []byte, ok bool, err error)
	// Close releases the snapshot.
	Close() error
}

// Run is a sequence of keys with values, in strictly ascending order of keys. Each pair is valid
// only until the next one is yielded.
type Run = iter.Seq2[[]byte, []byte]

// Batch is a list of keys with values that become visible and durable together. If a key occurs
// more than once, its last value wins.
type Batch []Pair

// Pair is a key with its value.
type Pair struct{ Key, Value []byte }

// Set adds a key with its value. Neither may be modified until the batch is applied.
func (b *Batch) Set(key, value []byte) { *b = append(*b, Pair{key, value}) }

// MemoryTable is a deterministic in-memory Table, used by the simulator and as the reference for
// the one on disk. It is not safe for concurrent use. Like a disk, it keeps its contents after
// Close. Crash simulates a crash.
type MemoryTable struct {
	durable, live map[string][]byte
	pending       []Batch
	staged        Batch
}

// NewMemoryTable returns an empty table.
func NewMemoryTable() *MemoryTable {
	return &MemoryTable{durable: map[string][]byte{}, live: map[string][]byte{}}
}

// Get implements Table.
func (t *MemoryTable) Get(key, into []byte) ([]byte, bool, error) {
	v, ok := t.live[string(key)]
	return append(into, v...), ok, nil
}

// Apply implements Table.
func (t *MemoryTable) Apply(b Batch) error {
	own := make(Batch, len(b))
	for i, p := range b {
		own[i] = Pair{bytes.Clone(p.Key), bytes.Clone(p.Value)}
	}
	t.pending = append(t.pending, own)
	own.into(t.live)
	return nil
}

func (b Batch) into(m map[string][]byte) {
	for _, p := range b {
		m[string(p.Key)] = p.Value
	}
}

// Ingest implements Table.
func (t *MemoryTable) Ingest(r Run) error {
	for key, value := range r {
		value = bytes.Clone(value)
		t.durable[string(key)], t.live[string(key)] = value, value
	}
	return nil
}

// Append implements Table.
func (t *MemoryTable) Append(r Run) error {
	for key, value := range r {
		value = slices.Concat(t.live[string(key)], value)
		t.durable[string(key)], t.live[string(key)] = value, value
	}
	return nil
}

// Stage implements Table.
func (t *MemoryTable) Stage(b Batch) error {
	for _, p := range b {
		if n := len(t.staged); n > 0 {
			invariant.Check(bytes.Compare(t.staged[n-1].Key, p.Key) < 0, "staged keys ascend")
		}
		t.staged.Set(bytes.Clone(p.Key), bytes.Clone(p.Value))
	}
	return nil
}

// Commit implements Table.
func (t *MemoryTable) Commit() error {
	t.staged.into(t.durable)
	t.staged.into(t.live)
	t.staged = nil
	return nil
}

// Scan implements Table.
func (t *MemoryTable) Scan(from, to []byte, each func(key, value []byte) error) error {
	var keys []string
	for key := range t.live { // order does not matter: sorted below
		if key >= string(from) && key < string(to) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	for _, key := range keys {
		if err := each([]byte(key), t.live[key]); err != nil {
			return err
		}
	}
	return nil
}

// Flush implements Table.
func (t *MemoryTable) Flush() error {
	for _, b := range t.pending {
		b.into(t.durable)
	}
	t.pending = nil
	return nil
}

// View implements Table.
func (t *MemoryTable) View() (View, error) { return &MemoryTable{live: maps.Clone(t.live)}, nil }

// Health implements Table.
func (t *MemoryTable) Health() error { return nil }

// Close implements Table.
func (t *MemoryTable) Close() error {
	t.staged = nil
	return nil
}

// Pending returns how many batches were applied since the last Flush.
func (t *MemoryTable) Pending() int { return len(t.pending) }

// Crash simulates a crash of the process that uses the table. Of the batches applied since the last
// Flush, only the first keep survive.
func (t *MemoryTable) Crash(keep int) {
	t.staged = nil
	t.pending = t.pending[:keep]
	_ = t.Flush() // it never fails
	t.live = maps.Clone(t.durable)
}

// Flushed returns a separate table that contains only the durable keys.
func (t *MemoryTable) Flushed() *MemoryTable {
	return &MemoryTable{durable: maps.Clone(t.durable), live: maps.Clone(t.durable)}
}

// Keys returns the visible keys in sorted order.
func (t *MemoryTable) Keys() []string { return slices.Sorted(maps.Keys(t.live)) }
