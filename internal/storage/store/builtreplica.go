package store

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

// builtReplica does the work of a Builder that depends on one directory.
type builtReplica struct {
	dir   *datadir.Dir
	store *Store // nil until open succeeds
	// packedSize is the size so far of the packed file that is being filled.
	packedSize int64

	packed, extents []byte // buffers of sealRuns
}

func (r *builtReplica) open(o Options) error {
	s, err := Open(r.dir, o)
	if err != nil {
		return err
	}
	invariant.Check(s.last.Index == 0, "a store is built in a directory that has none")
	r.store = s
	return nil
}

func (r *builtReplica) close() error {
	if r.store == nil {
		return nil
	}
	return r.store.Close()
}

// index adds rows to the indexes of ids, refunds and settings. first is the position of the first.
func (r *builtReplica) index(rows []byte, first uint64) error {
	var keys Batch
	position := first
	for row := range slices.Chunk(rows, ledger.RowSize) {
		if id, ok := ledger.RowOutcome(row); ok {
			if err := r.putID(id, position); err != nil {
				return err
			}
		}
		if key, ok := ledger.RowRefundKey(row, position); ok {
			keys.Set(refundKey(key), nil)
		}
		if key, ok := ledger.RowSettingsKey(row); ok {
			keys.Set(settingsKey(key), binary.LittleEndian.AppendUint64(nil, position))
		}
		position++
	}
	if len(keys) == 0 {
		return nil
	}
	return r.store.table.Apply(keys)
}

// putID is Index.Put for rows from outside, in which a repeated id is an error and not a bug.
func (r *builtReplica) putID(id ledger.TransferID, position uint64) error {
	x := r.store.index
	if _, n := x.cur.probe(&id, x.hash.Of(&id)); n != 0 {
		return fmt.Errorf("rows %d and %d both have the outcome of %s", x.cur.entries[n-1].position, position, id)
	}
	x.Put(id, position)
	return nil
}

func (r *builtReplica) appendPlain(rows []byte) error {
	for row := range slices.Chunk(rows, ledger.RowSize) {
		if err := r.store.history.appendRaw(row); err != nil {
			return err
		}
	}
	return nil
}

// appendPacked adds blocks of one file to a history that has only packed files so far.
func (r *builtReplica) appendPacked(runs []packedRun) error {
	h := r.store.history
	number := h.fullFiles(h.rows)
	name := h.fileName(number)
	if number == uint64(len(h.files)) {
		f, err := h.fs.Create(name, vfs.WriteCategoryUnspecified)
		if err != nil {
			return fmt.Errorf("create %s: %w", name, err)
		}
		h.files = append(h.files, newHistoryFile(f, true))
		r.packedSize = extentOffset(h.fileBlocks)
	}
	if err := r.writePacked(number, runs); err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	return nil
}

// writePacked writes blocks to a packed file. If they fill it, it also makes the file durable.
func (r *builtReplica) writePacked(number uint64, runs []packedRun) error {
	h := r.store.history
	f := h.files[number]
	first := h.rows / blockRows
	end := r.sealRuns(runs, first)
	if _, err := f.WriteAt(r.extents, extentOffset(first%h.fileBlocks)); err != nil {
		return err
	}
	if _, err := f.WriteAt(r.packed, r.packedSize); err != nil {
		return err
	}
	r.packedSize += int64(len(r.packed))
	h.rows = end * blockRows
	if end%h.fileBlocks != 0 {
		_, err := f.SyncTo(r.packedSize) // the disk works while the next batch is compressed
		return err
	}
	header := fileHeader{capacity: h.fileBlocks, packed: true, size: r.packedSize}
	if _, err := f.WriteAt(h.encodeHeader(number, header), 0); err != nil {
		return err
	}
	if err := f.SyncData(); err != nil {
		return err
	}
	dropCache(f, r.packedSize) // see keptBytes
	return nil
}

// sealRuns fills r.packed with the blocks and this directory's checksums, and r.extents with their
// places at the end of the file. It takes the number of the first block, and returns the next one.
func (r *builtReplica) sealRuns(runs []packedRun, n uint64) uint64 {
	r.packed = r.packed[:0]
	r.extents = r.extents[:0]
	for i := range runs {
		at := len(r.packed)
		r.packed = append(r.packed, runs[i].data...)
		for _, size := range runs[i].sizes {
			sealPacked(r.store.history.seed, n, r.packed[at:at+size])
			r.extents = newExtent(r.packedSize+int64(at), size).appendTo(r.extents)
			at += size
			n++
		}
	}
	return n
}

// stage adds pages to the checkpoint. They are already in their stored form.
func (r *builtReplica) stage(pages []ledger.Page) error {
	job := Job{store: r.store, pages: pages}
	return job.Run()
}

// commit makes the history, the indexes and the checkpoint durable.
func (r *builtReplica) commit(to Checkpoint, head []byte) error {
	s := r.store
	if err := s.history.writeOut(); err != nil {
		return err
	}
	if err := s.table.Flush(); err != nil { // the keys of refunds and settings
		return err
	}
	s.index.awaitRun() // so that the first start does not read its ids again
	job := Job{store: s, to: to, level: ledger.SavedLevel(head)}
	job.files, job.newFiles = s.history.takeUnsynced()
	job.rest = []pendingKeys{s.settings.save(to.Rows), s.checkpointKeys(to, s.history.end().tail, head)}
	return job.Run()
}
