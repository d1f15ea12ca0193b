package store

import (
	"errors"
	"fmt"
	"io/fs"
	"runtime"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
)

// packingName is the file that a packJob writes, and the repair of a packed file.
const packingName = "PACKING" + datadir.TempSuffix

// packJob replaces one full history file with its packed form. It writes packingName, syncs it and
// renames it over the original, so a crash leaves one complete form under the file's name.
//
// An erasure in the file cancels the job, whose copy may have the text. models/pack.pml checks this
// protocol. One goroutine at a time calls step and close; cancel may be called meanwhile.
type packJob struct {
	from   *History // a reader of its own
	number uint64   // of the file
	packer blockPacker
	blocks uint64 // that are packed so far
	size   int64  // of the output so far

	plain, packed, extents []byte

	// mu guards the fields below and the name packingName. Only step and close assign out.
	mu    sync.Mutex
	out   vfs.File // nil before the first step, and once the history has it
	ended bool     // the file was replaced, or the job cancelled
}

func newPackJob(h *History, number uint64) *packJob {
	return &packJob{from: h.reader(), number: number, packer: blockPacker{seed: h.seed}, size: extentOffset(h.fileBlocks)}
}

func (j *packJob) name() string { return j.from.fs.PathJoin(j.from.path, packingName) }

// step packs about that many blocks, or replaces the file if all are packed.
func (j *packJob) step(blocks uint64) error {
	h := j.from
	if j.blocks == h.fileBlocks {
		return j.finish()
	}
	if err := j.create(); err != nil || j.out == nil {
		return err
	}
	for end := min(j.blocks+blocks, h.fileBlocks); j.blocks < end && !j.hasEnded(); runtime.Gosched() {
		if err := j.packRun(min(runBlocks, end-j.blocks)); err != nil {
			return err
		}
	}
	// Start writing now: the log's syncs would wait behind one large sync at the end.
	_, err := j.out.SyncTo(j.size)
	return j.writeError(err)
}

func (j *packJob) create() (err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.out != nil || j.ended {
		return nil
	}
	out, err := j.from.fs.Create(j.name(), vfs.WriteCategoryUnspecified)
	if err == nil {
		j.out, j.plain = out, make([]byte, min(runBlocks, j.from.fileBlocks)*historyBlock)
	}
	return j.writeError(err)
}

func (j *packJob) packRun(count uint64) error {
	first, plain := j.number*j.from.fileBlocks+j.blocks, j.plain[:count*historyBlock]
	if err := j.from.load(first, plain); err != nil {
		return err
	}
	j.packed, j.extents = j.packed[:0], j.extents[:0]
	for i := range count {
		at := len(j.packed)
		j.packed = j.packer.pack(j.packed, first+i, plain[i*historyBlock:])
		j.extents = newExtent(j.size+int64(at), len(j.packed)-at).appendTo(j.extents)
	}
	_, err := j.out.WriteAt(j.extents, extentOffset(j.blocks))
	if err == nil {
		_, err = j.out.WriteAt(j.packed, j.size)
	}
	j.blocks, j.size = j.blocks+count, j.size+int64(len(j.packed))
	return j.writeError(err)
}

// seal completes the output and makes it durable.
func (j *packJob) seal() error {
	h := j.from
	header := fileHeader{capacity: h.fileBlocks, packed: true, size: j.size}
	if _, err := j.out.WriteAt(h.encodeHeader(j.number, header), 0); err != nil {
		return j.writeError(err)
	}
	if err := j.out.SyncData(); err != nil {
		return j.writeError(err)
	}
	return nil
}

// finish puts the output in the place of the original, unless the job was cancelled.
func (j *packJob) finish() error {
	if err := j.seal(); err != nil {
		return err
	}
	old, err := j.replace()
	if old == nil {
		return err
	}
	defer old.release()
	return datadir.SyncDir(j.from.fs, j.from.path)
}

// replace is History.replaceFile. It returns nil if the job was cancelled.
func (j *packJob) replace() (old *fileVersion, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.ended {
		return nil, nil
	}
	h := j.from
	old, err = h.replaceFile(j.number, j.out)
	if err != nil {
		return nil, j.writeError(err)
	}
	j.out, j.ended = nil, true
	h.checks.mu.Lock()
	defer h.checks.mu.Unlock()
	h.checks.cancel(j.number*h.fileBlocks, (j.number+1)*h.fileBlocks)
	return old, nil
}

func (j *packJob) writeError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("pack %s: %w (this server must stop)", j.from.fileName(j.number), err)
}

func (j *packJob) hasEnded() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.ended
}

// cancel removes the output, unless it has replaced the original. Afterwards the job no longer
// changes the form of its file.
func (j *packJob) cancel() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.ended {
		return nil
	}
	j.ended = true
	return j.from.removeIfPresent(packingName)
}

// close cancels the job if it has not ended, and releases its output. No step may be running.
func (j *packJob) close() error {
	err := j.cancel()
	if j.out != nil {
		_ = j.out.Close() // the file is deleted
	}
	return err
}

// removeIfPresent removes a temporary file from the history's directory.
func (h *History) removeIfPresent(file string) error {
	name := h.fs.PathJoin(h.path, file)
	if _, err := h.fs.Stat(name); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := h.fs.Remove(name); err != nil {
		return fmt.Errorf("remove %s: %w", name, err)
	}
	return nil
}
