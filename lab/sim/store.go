package sim

import (
	"fmt"

	"raftbank/internal/storage/store"
)

// Besides its log and history files, a server has a key-value table, which is Pebble in production.
// The table holds the checkpoint (the ledger's state at one log index, in pages of accounts) and
// the id index, by which a shard recognizes a retry. After a crash, the server must rebuild what
// the table has lost: if the id of a committed payment stayed missing, a retry would pay again.
//
// This file provides a table in memory that can lose writes and fail, and chooses small sizes for
// the index. See docs/internals/formats/storage.md.

// idPlan has the sizes of the id index, which maps ids to history rows. The sizes are small, so
// that even a short run fills several tiers of the index's buckets and exhausts its filter's
// memory.
type idPlan struct {
	window      int                // how many recent ids are kept in memory
	buckets     store.BucketLayout // groups hash-like ids; a full tier of buckets starts the next
	filterBytes int64              // memory for the filter that rules out unknown ids
	scattered   bool               // most ids look like hashes instead of timestamps
}

// drawIDs draws an idPlan from its own random stream, so other draws are unaffected.
func drawIDs(o Options, window int) idPlan {
	rng := newRandom(o.Seed, "ids")
	return idPlan{
		window:      window,
		buckets:     pick(rng, []store.BucketLayout{{Bits: 1, FillBits: 1}, {Bits: 2, FillBits: 3}, {Bits: 6}}),
		filterBytes: pick(rng, []int64{64, 1 << 10, 1 << 20}),
		scattered:   o.Seed%4 == 2,
	}
}

// checkpointJobBytes returns store.Options.JobBytes. A simulated bank's checkpoint fits into one
// job of the default size, so some seeds give each page a job of its own.
func checkpointJobBytes(seed uint64) int {
	if seed%10 == 7 {
		return 1 // any page exceeds one byte
	}
	return 0 // the default size
}

// table stores a server's id index and checkpoints. It imitates Pebble without a write-ahead log:
// when the process ends, only some of the writes since the last flush survive. Pebble's files are
// not simulated, but the process can crash before any write, and syncs can fail.
type table struct {
	*store.MemoryTable
	disk *disk
	path string
}

// Apply implements store.Table.
func (t table) Apply(b store.Batch) error {
	t.disk.crashIfDue()
	t.disk.note(opApply, t.path, 0, t.Pending())
	return t.MemoryTable.Apply(b)
}

// Ingest implements store.Table.
func (t table) Ingest(r store.Run) error { return t.ingest(r, t.MemoryTable.Ingest) }

// Append implements store.Table.
func (t table) Append(r store.Run) error { return t.ingest(r, t.MemoryTable.Append) }

func (t table) ingest(r store.Run, write func(store.Run) error) error {
	t.disk.crashIfDue()
	t.disk.note(opIngest, t.path, 0, t.Pending())
	if t.disk.syncFails() {
		return fmt.Errorf("sync a run of the table: %w", errIO)
	}
	return write(r)
}

// Stage implements store.Table.
func (t table) Stage(b store.Batch) error {
	t.disk.crashIfDue()
	t.disk.note(opStage, t.path, 0, len(b))
	return t.MemoryTable.Stage(b)
}

// Commit implements store.Table.
func (t table) Commit() error {
	t.disk.crashIfDue()
	t.disk.note(opCommit, t.path, 0, t.Pending())
	if t.disk.syncFails() {
		return fmt.Errorf("commit a checkpoint: %w", errIO)
	}
	return t.MemoryTable.Commit()
}

// Flush implements store.Table.
func (t table) Flush() error {
	t.disk.crashIfDue()
	t.disk.note(opFlush, t.path, 0, t.Pending())
	if t.disk.syncFails() {
		return fmt.Errorf("flush the table: %w", errIO)
	}
	return t.MemoryTable.Flush()
}

// openTable opens the table at a path, and creates it if necessary.
func (d *disk) openTable(path string) (store.Table, error) {
	if d.tables[path] == nil {
		d.tables[path] = store.NewMemoryTable()
	}
	return table{d.tables[path], d, path}, nil
}
