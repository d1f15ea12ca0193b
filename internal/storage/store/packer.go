package store

import (
	"errors"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/support/platform"
)

const (
	// packLevel is the format level from which files are packed. A durable checkpoint must have
	// reached it, so that older releases refuse the checkpoint before they meet a packed file.
	packLevel = ledger.LevelNames

	// A checkpoint releases many files at once. Packing them faster than necessary would slow down
	// payments after each checkpoint. So a step packs a quarter more blocks than were added since
	// the last step, which keeps pace with any load, and at least busyBlocks, which is 10 MB/s.
	busyBlocks = 128
	// idleBlocks is the size of a step after idleTicks without a new row.
	idleBlocks = 4096
	idleTicks  = 20
	// After longIdleTicks (one minute) without a new row, the store makes a checkpoint so that
	// packing can proceed, however large that checkpoint is.
	longIdleTicks = 1200
	// smallCheckpointBytes is the size of a checkpoint that is too cheap to put off.
	smallCheckpointBytes = 1 << 20
	// fullDiskTicks is how long packing pauses when the disk is too full for a copy: one minute.
	fullDiskTicks = 1200
)

// packer decides when each history file is packed, that is, compressed. It packs only files that
// are wholly before the last durable checkpoint, because replaying the log after a restart writes
// later blocks again. It belongs to the goroutine that owns the Store.
type packer struct {
	history    *History
	off        bool
	background bool // steps run on a goroutine of their own

	level   uint32   // of the last durable checkpoint
	covered uint64   // number of leading files that are packed or may be
	queue   []uint64 // the covered files that are not packed yet

	done  chan error // the result of the step under way; nil: there is none
	rows  uint64     // at the last tick
	paced uint64     // rows at the last step
	idle  int        // ticks without a new row
	pause int        // ticks until the next step
	err   error

	packedRows, packedBytes uint64 // since the start
}

func newPacker(h *History, o Options) packer {
	return packer{history: h, off: o.WithoutPacking, background: o.Table == nil, rows: h.rows, paced: h.rows}
}

// cover records that the first rows are durable and will survive a restart, and that the shard has
// the given format level. It queues the files that may now be packed.
func (p *packer) cover(rows uint64, level uint32) {
	p.level = level
	if !p.packsAt(level) {
		return
	}
	for ; p.covered < p.history.fullFiles(rows); p.covered++ {
		if !p.history.isPacked(p.covered) {
			p.queue = append(p.queue, p.covered)
		}
	}
}

func (p *packer) packsAt(level uint32) bool { return !p.off && level >= packLevel }

// uncovered returns how many full files wait for a checkpoint, in a shard of that format level.
func (p *packer) uncovered(level uint32) uint64 {
	if !p.packsAt(level) {
		return 0
	}
	return p.history.fullFiles(p.history.rows) - p.covered
}

// packingWaits reports whether a checkpoint should begin early, so that full files can be packed.
// That is the case after an upgrade to packLevel, and on an idle shard, whose log may not grow
// enough to trigger a checkpoint.
//
// After only a short pause in the load, the checkpoint must also be smaller than the waiting files.
// Otherwise a large bank whose load comes in bursts would rewrite all its accounts for each file.
func (s *Store) packingWaits() bool {
	p := &s.packer
	files := p.uncovered(s.state.Marks().Level)
	if files == 0 {
		return false
	}
	upgraded := s.last.Index > 0 && p.level < packLevel
	if upgraded || p.idle >= longIdleTicks {
		return true
	}
	return p.idle >= idleTicks && s.state.DirtyBytes() <= max(smallCheckpointBytes, files*s.history.fileBlocks*historyBlock)
}

// tick takes the result of the last step, and begins the next one.
func (p *packer) tick() {
	h := p.history
	p.idle++
	if h.rows != p.rows {
		p.rows, p.idle = h.rows, 0
	}
	if p.done != nil {
		select {
		case err := <-p.done:
			p.stepped(err)
		default:
			return
		}
	}
	added := (h.rows - p.paced) / blockRows
	blocks := max(busyBlocks, added+added/4)
	if p.idle >= idleTicks {
		blocks = idleBlocks
	}
	p.paced, p.pause = h.rows, max(0, p.pause-1)
	if !p.hasWork() {
		return
	}
	job := p.job()
	if !p.background {
		p.stepped(job.step(blocks))
		return
	}
	done := make(chan error, 1)
	p.done = done
	go func() { done <- job.step(blocks) }()
}

// catchUp packs all files that may be packed, on the caller's goroutine. It is for a history
// that gets no ticks.
func (p *packer) catchUp() error {
	for p.pause = 0; p.hasWork(); {
		p.stepped(p.job().step(idleBlocks))
	}
	return p.err
}

func (p *packer) hasWork() bool {
	return p.pause == 0 && p.err == nil && (p.history.packing != nil || slices.ContainsFunc(p.queue, p.isIntact))
}

// isIntact reports whether a file has no known damage. One that has is packed after its repair.
func (p *packer) isIntact(file uint64) bool {
	h := p.history
	return !h.damage.overlaps(blockRange(file*h.fileBlocks, (file+1)*h.fileBlocks))
}

// job returns the job under way, or begins one.
func (p *packer) job() *packJob {
	if p.history.packing == nil {
		next := max(0, slices.IndexFunc(p.queue, p.isIntact)) // a reader may just have found damage
		p.history.packing = newPackJob(p.history, p.queue[next])
	}
	return p.history.packing
}

// stepped takes the result of a step. A file whose job was cancelled goes to the end of the queue,
// so that erasures in one file do not hold up the others.
func (p *packer) stepped(err error) {
	h, job := p.history, p.history.packing
	p.done = nil
	if err == nil && !job.hasEnded() {
		return
	}
	closeErr := job.close()
	h.packing = nil
	p.queue = slices.DeleteFunc(p.queue, func(file uint64) bool { return file == job.number })
	if h.isPacked(job.number) {
		p.packedRows, p.packedBytes = p.packedRows+h.fileBlocks*blockRows, p.packedBytes+uint64(job.size)
	} else {
		p.queue = append(p.queue, job.number)
		if platform.IsDiskFull(err) { // the original is intact, and the server can still answer reads
			p.pause, err = fullDiskTicks, nil
		}
		if isHistoryDamage(err) {
			err = nil
		}
	}
	p.err = errors.Join(err, closeErr)
}

// rowBytes estimates the size of a packed row from the files packed so far. Without any, it assumes
// a third of the plain size.
func (p *packer) rowBytes() uint64 {
	if p.packedRows == 0 {
		return ledger.RowSize / 3
	}
	return p.packedBytes/p.packedRows + 1
}

// close abandons the job under way.
func (p *packer) close() error {
	if p.history == nil || p.history.packing == nil {
		return nil
	}
	job := p.history.packing
	err := job.cancel()
	if p.done != nil {
		if failed := <-p.done; !isHistoryDamage(failed) {
			err = errors.Join(err, failed)
		}
	}
	p.history.packing, p.done = nil, nil
	return errors.Join(err, job.close())
}
