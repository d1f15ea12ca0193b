package store

import (
	"errors"

	"golang.org/x/sync/errgroup"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/internal/support/invariant"
)

const (
	// buildBlocks is how many blocks a Builder collects before it writes them: 4 MiB.
	buildBlocks = 16 * runBlocks
	// buildPages is how many pages of accounts a Builder encodes at a time.
	buildPages = 1 << 10
)

// Builder writes the stores of a shard's replicas from a finished state and the rows of its history,
// without applying them. It must be used by one goroutine, and starts others during its calls.
//
// Blocks and pages are compressed once for all replicas. Checksums and the buckets of the id index
// depend on a directory's identity, so each replica computes its own. With a copy of another
// replica's index, it would not find old ids, and would pay them again.
//
// Files that the history fills are written packed, and never exist in their plain form. A Builder
// cannot resume: unless Finish succeeds, the caller must delete the directories.
type Builder struct {
	state    *ledger.Frozen
	replicas []*builtReplica

	fileRows   uint64 // capacity of a history file
	packedRows uint64 // number of leading rows that go into packed files
	written    uint64 // number of rows that the replicas have
	batch      []byte // the rows after those; they are all in one file
	runs       [buildBlocks / runBlocks]packedRun
}

// NewBuilder creates stores in one or more directories that have none. state must be the first
// checkpoint of its ledger, so that it has all pages. It returns only I/O errors.
func NewBuilder(dirs []*datadir.Dir, state *ledger.Frozen, o Options) (*Builder, error) {
	o.CacheBytes = historyBlock
	o.FilterBytes = 1 // no id is looked up
	b := &Builder{state: state}
	for _, d := range dirs {
		b.replicas = append(b.replicas, &builtReplica{dir: d})
	}
	if err := b.eachReplica(func(r *builtReplica) error { return r.open(o) }); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	first := b.replicas[0].store
	b.fileRows = first.history.fileBlocks * blockRows
	if first.packer.packsAt(ledger.SavedLevel(state.Head())) {
		b.packedRows = state.Rows - state.Rows%b.fileRows
	}
	return b, nil
}

// Add appends encoded rows, and does not retain them. It does not carry out erasures, so erased text
// must already be blank.
//
// Errors: an id has two outcomes that are close together; I/O errors.
func (b *Builder) Add(raw []byte) error {
	for len(raw) > 0 {
		invariant.Check(b.written < b.state.Rows, "a built history ends with its checkpoint")
		batchRows := min(buildBlocks*blockRows, b.fileRows-b.written%b.fileRows, b.state.Rows-b.written)
		missing := int(batchRows)*ledger.RowSize - len(b.batch)
		if len(raw) < missing {
			b.batch = append(b.batch, raw...)
			return nil
		}
		b.batch = append(b.batch, raw[:missing]...)
		raw = raw[missing:]
		if err := b.writeBatch(); err != nil {
			return err
		}
		b.written += batchRows
		b.batch = b.batch[:0]
	}
	return nil
}

// writeBatch adds the batch to the indexes and the history of every replica.
func (b *Builder) writeBatch() error {
	var runs []packedRun
	if b.written < b.packedRows {
		runs = packRuns(b.runs[:], b.batch)
	}
	return b.eachReplica(func(r *builtReplica) error {
		if err := r.index(b.batch, b.written); err != nil {
			return err
		}
		if runs != nil {
			return r.appendPacked(runs)
		}
		return r.appendPlain(b.batch)
	})
}

// Finish writes the checkpoint, and makes all stores durable. All rows of the state must have been
// added. It returns where the replicas' logs must start, and only I/O errors.
func (b *Builder) Finish() (raftlog.Start, error) {
	invariant.Check(b.written == b.state.Rows, "a built history has the rows of its checkpoint")
	var compressor pageCompressor
	for done := false; !done; {
		done = b.state.Step(buildPages)
		pages := b.state.Take()
		if ledger.SavedLevel(b.state.Head()) >= compressLevel {
			compressor.compress(pages)
		}
		if err := b.eachReplica(func(r *builtReplica) error { return r.stage(pages) }); err != nil {
			return raftlog.Start{}, err
		}
	}
	to := Checkpoint{raftlog.Start{Index: b.state.Index, Term: b.state.Term, Segment: 1}, b.state.Rows}
	return to.Start, b.eachReplica(func(r *builtReplica) error { return r.commit(to, b.state.Head()) })
}

// eachReplica calls do for all replicas concurrently.
func (b *Builder) eachReplica(do func(*builtReplica) error) error {
	var group errgroup.Group
	for _, r := range b.replicas {
		group.Go(func() (err error) {
			defer catchReadError(&err) // the id index panics if its table fails
			return do(r)
		})
	}
	return group.Wait()
}

// Close closes the stores, but not their directories.
func (b *Builder) Close() error {
	return b.eachReplica((*builtReplica).close)
}
