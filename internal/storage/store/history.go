package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

const (
	historyMagic datadir.Magic = "RBANKHIS"
	// historyBlock is the size of a block, the unit that is written and verified.
	historyBlock = 4096
	// blockRows is the number of rows in a block. They are followed by a trailer with the block
	// number (8 bytes) and a CRC32C (4 bytes).
	blockRows     = 31
	trailerOffset = blockRows * ledger.RowSize

	// defaultHistoryBytes is the size of a history file before it is packed: half a million rows.
	defaultHistoryBytes = 64 << 20
	// writeBehind is how many bytes of full blocks are buffered before they are written together.
	writeBehind = 256 << 10
)

// History is the history of one replica on disk: rows of 128 bytes in blocks of 31, in files of
// fixed size. It implements ledger.History. It must be used only by the goroutine that owns the
// ledger's state, although a Job syncs its files on another.
//
// Only full blocks are written to the files, and the checkpoint stores the rows after the last full
// block. Once a checkpoint relies on a block, only an erasure or a repair writes that block again.
// A torn append therefore cannot harm a checkpointed row. After a restart, anything beyond the
// checkpoint's length is never read, only overwritten. A packer replaces the full files before that
// length with packed ones.
//
// Reading a block that is unreadable or fails verification panics with a *datadir.ReadError. If
// that wraps a *HistoryDamage, the History remains usable, but an entry that was being applied is
// incomplete.
type History struct {
	fs         vfs.FS
	path       string
	dir        *datadir.Dir
	seed       uint32 // of the blocks' checksums
	fileBlocks uint64 // capacity of a file in blocks

	rows uint64 // number of rows, including those in buf
	// buf holds the full blocks that have not been written yet, followed by the block that is being
	// filled. Its blocks are reused without being cleared. That is safe because every row is
	// overwritten completely, and the padding after the trailer stays zero.
	buf []byte

	files []*historyFile // by number
	// synced is the number of files at the last call of takeUnsynced. All but the last of those
	// were full then, and need no further sync.
	synced   int
	cache    []cachedBlock // direct-mapped: block n can only be at n % len(cache)
	written  uint64        // bytes written since the history was opened
	rewrites uint64        // counts erasures and repairs, after which copies of blocks are outdated
	packing  *packJob      // the job in progress, or nil
	damage   *damageSet    // shared with readers
	checks   *blockChecks  // shared with readers
	reads    *ReadWatch    // shared with readers; may be nil
	// openErasure is the position of an erase row whose text EraseText has not erased yet, or 0.
	openErasure uint64
	start       *startReads // nil in a reader

	extents, run []byte // buffers of loadPacked
	// extentCache is shared with the snapshots. It is nil in other readers, which check the disk.
	extentCache *extentCache
}

// cachedBlock is a verified block.
type cachedBlock struct {
	next uint64 // the block's number plus 1, or 0 if the slot is empty
	data []byte
}

// catchReadError, when deferred, recovers a panic with a *datadir.ReadError and stores the cause in
// err.
func catchReadError(err *error) {
	v := recover()
	if v == nil {
		return
	}
	failure, ok := v.(*datadir.ReadError)
	if !ok {
		panic(v)
	}
	*err = failure.Err
}

// tryReading calls a function that may panic with a failed read, and returns that as an error.
func tryReading(read func()) (err error) {
	defer catchReadError(&err)
	read()
	return nil
}

// historyEnd is the end of the history as a checkpoint records it: the number of rows, and the
// encoded rows after the last full block.
type historyEnd struct {
	rows uint64
	tail []byte
}

// openHistory opens the history in a directory, and discards everything beyond end.
//
// Errors: datadir.ErrDamaged, datadir.ErrForeignDir.
func openHistory(d *datadir.Dir, path string, end historyEnd, o Options) (*History, error) {
	if o.HistoryBytes == 0 {
		o.HistoryBytes = defaultHistoryBytes
	}
	h := &History{
		fs: d.FS(), path: path, dir: d, seed: d.Identity().Seed(), rows: end.rows, fileBlocks: max(1, uint64(o.HistoryBytes)/historyBlock),
		cache: make([]cachedBlock, max(1, o.CacheBytes/historyBlock)), buf: make([]byte, historyBlock),
		damage: new(damageSet), checks: &blockChecks{open: map[*History]uint64{}},
		start: new(startReads), extentCache: new(extentCache),
	}
	if uint64(len(end.tail)) != end.rows%blockRows*ledger.RowSize {
		return nil, datadir.Damaged(path, "has a last block of %d bytes, which does not match its %d rows", len(end.tail), end.rows)
	}
	copy(h.tail(), end.tail)
	if err := datadir.MakeDir(h.fs, path); err != nil {
		return nil, err
	}
	if err := h.openFiles(end.rows / blockRows); err != nil {
		return nil, errors.Join(err, h.Close())
	}
	h.synced = len(h.files)
	// A crash may have left these copies of blocks, which a later erasure would miss.
	for _, name := range []string{packingName, erasingName + datadir.TempSuffix} {
		if err := h.removeIfPresent(name); err != nil {
			return nil, errors.Join(err, h.Close())
		}
	}
	if err := h.recoverErasure(); err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return h, h.removeFilesPastEnd()
}

var historyFiles = datadir.Series{Prefix: "history-", Suffix: ".seg"}

func (h *History) fileName(n uint64) string { return h.fs.PathJoin(h.path, historyFiles.Name(n)) }

// fullFiles returns how many files that many rows fill.
func (h *History) fullFiles(rows uint64) uint64 { return rows / blockRows / h.fileBlocks }

// isPacked reports whether file n exists and is packed.
func (h *History) isPacked(n uint64) bool {
	return n < uint64(len(h.files)) && h.files[n].current().packed
}

// removeFilesPastEnd removes the files that are entirely beyond the end of the history. They are
// created again when new rows reach them.
func (h *History) removeFilesPastEnd() error {
	files, err := historyFiles.In(h.fs, h.path)
	if err != nil {
		return err
	}
	for _, n := range files {
		if n < uint64(len(h.files)) {
			continue
		}
		name := historyFiles.Name(n)
		invariant.Sometimes("storage: removed history behind the checkpoint")
		if err := h.fs.Remove(h.fs.PathJoin(h.path, name)); err != nil {
			return fmt.Errorf("remove %s: %w", name, err)
		}
	}
	return nil
}

// full returns the full blocks that have not been written yet.
func (h *History) full() []byte { return h.buf[:len(h.buf)-historyBlock] }

// tail returns the block that is being filled.
func (h *History) tail() []byte { return h.buf[len(h.buf)-historyBlock:] }

// Len returns the number of rows.
func (h *History) Len() uint64 { return h.rows }

// Append adds a row and returns its position. If a write fails, it panics with a
// *datadir.ReadError, because the ledger cannot continue without its history.
func (h *History) Append(r *ledger.Row) uint64 {
	at := h.rows % blockRows * ledger.RowSize
	r.Encode(h.tail()[at : at+ledger.RowSize])
	if r.Kind == ledger.RowErase && h.openErasure == 0 && len(ledger.ErasedBy(h.tail()[at:])) > 0 {
		h.openErasure = h.rows
	}
	if err := h.added(); err != nil {
		panic(&datadir.ReadError{Err: err})
	}
	return h.rows - 1
}

// appendRaw adds a row that is already encoded.
func (h *History) appendRaw(row []byte) error {
	at := h.rows % blockRows * ledger.RowSize
	copy(h.tail()[at:at+ledger.RowSize], row)
	return h.added()
}

// added counts the row that was just put into the tail block. If that fills the block, added seals
// it and starts a new one. It writes the buffered blocks once they reach writeBehind.
func (h *History) added() error {
	h.rows++
	if h.rows%blockRows != 0 {
		return nil
	}
	h.seal(h.tail(), h.rows/blockRows-1)
	h.buf = slices.Grow(h.buf, historyBlock)[:len(h.buf)+historyBlock]
	if len(h.buf) <= writeBehind {
		return nil
	}
	return h.writeOut()
}

// Raw implements ledger.History.
func (h *History) Raw(b []byte, position uint64, n int) []byte {
	in := position % blockRows
	n = int(min(uint64(n), blockRows-in, h.rows-position))
	return append(b, h.block(position / blockRows)[in*ledger.RowSize:][:n*ledger.RowSize]...)
}

// seal writes the trailer of block n.
func (h *History) seal(block []byte, n uint64) {
	binary.LittleEndian.PutUint64(block[trailerOffset:], n)
	binary.LittleEndian.PutUint32(block[trailerOffset+8:], h.sum(block))
}

func (h *History) sum(block []byte) uint32 {
	return datadir.Checksum(h.seed, block[:trailerOffset+8])
}

// firstUnwritten returns the number of the first block that has not been written to a file.
func (h *History) firstUnwritten() uint64 {
	return h.rows/blockRows - uint64(len(h.full())/historyBlock)
}

// writeOut writes all buffered full blocks to their files, without syncing them.
func (h *History) writeOut() error {
	full, first := h.full(), h.firstUnwritten()
	done := 0
	for done < len(full) {
		block := first + uint64(done/historyBlock)
		n, in := block/h.fileBlocks, block%h.fileBlocks
		if n == uint64(len(h.files)) {
			if err := h.create(n); err != nil {
				return err
			}
		}
		take := min(len(full)-done, int(h.fileBlocks-in)*historyBlock) // the rest goes into the next file
		if _, err := h.files[n].WriteAt(full[done:done+take], int64(1+in)*historyBlock); err != nil {
			return fmt.Errorf("write %s: %w (this server must stop)", historyFiles.Name(n), err)
		}
		h.written += uint64(take)
		done += take
	}
	h.buf = h.buf[:copy(h.buf, h.buf[done:])]
	return nil
}

func (h *History) create(n uint64) error {
	name := h.fileName(n)
	f, err := h.fs.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return fmt.Errorf("create %s: %w", name, err)
	}
	h.files = append(h.files, newHistoryFile(f, false))
	if _, err := f.WriteAt(h.encodeHeader(n, fileHeader{capacity: h.fileBlocks}), 0); err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	return nil
}

// end returns where the history ends now, for a checkpoint. Full blocks must have been written out.
func (h *History) end() historyEnd {
	invariant.Check(len(h.full()) == 0, "a checkpoint's history is written out")
	return historyEnd{rows: h.rows, tail: slices.Clone(h.tail()[:h.rows%blockRows*ledger.RowSize])}
}

// last returns the file that is being filled, and its length in bytes. It returns nil if there is
// no file or the last one is full.
func (h *History) last() (f vfs.File, length int64) {
	n := len(h.files)
	if n == 0 || h.firstUnwritten() == uint64(n)*h.fileBlocks {
		return nil, 0
	}
	blocks := h.firstUnwritten() - uint64(n-1)*h.fileBlocks
	return h.files[n-1], int64(1+blocks) * historyBlock
}

// takeUnsynced returns the files that must be synced to make all writes so far durable. newFiles is
// true if the directory must be synced too. The caller must perform the syncs, and may do so on any
// goroutine.
func (h *History) takeUnsynced() (files []*historyFile, newFiles bool) {
	files, newFiles = slices.Clone(h.files[max(0, h.synced-1):]), len(h.files) > h.synced
	h.synced = len(h.files)
	return files, newFiles
}

// Read copies the row at a position below Len into r.
func (h *History) Read(position uint64, r *ledger.Row) {
	if position >= h.rows {
		invariant.Fail("row %d of a history of %d", position, h.rows)
	}
	block, in := position/blockRows, position%blockRows*ledger.RowSize
	if err := r.Decode(h.block(block)[in : in+ledger.RowSize]); err != nil {
		panic(&datadir.ReadError{Err: h.rowError(position, err)})
	}
	r.Position = position
}

// rowError explains why a row cannot be decoded. Its block has passed the checksum, so content that
// this version does not know is another version's, and not damage.
func (h *History) rowError(position uint64, err error) error {
	if errors.Is(err, ledger.ErrFormat) {
		return formatError(fmt.Sprintf("row %d of the history in %s", position, h.path), err)
	}
	return datadir.Damaged(h.path, "contains an invalid history row at position %d (%v)", position, err)
}

// outcomeAt returns the id of the row at a position below Len, if the row is an outcome.
func (h *History) outcomeAt(position uint64) (ledger.TransferID, bool) {
	in := position % blockRows * ledger.RowSize
	return ledger.RowOutcome(h.block(position / blockRows)[in : in+ledger.RowSize])
}

// block returns block n, which is valid until the next call of any method.
func (h *History) block(n uint64) []byte {
	if n == h.rows/blockRows {
		return h.tail()
	}
	if first := h.firstUnwritten(); n >= first {
		return h.buf[(n-first)*historyBlock:][:historyBlock]
	}
	c := &h.cache[n%uint64(len(h.cache))]
	// A block with known damage bypasses the cache. Otherwise a trial read could succeed, and the
	// real read then fail after an eviction.
	if c.next != n+1 || h.damage.overlaps(blockRange(n, n+1)) {
		if c.data == nil {
			c.data = make([]byte, historyBlock)
		}
		c.next = 0
		if err := h.loadBlock(n, c.data); err != nil {
			panic(&datadir.ReadError{Err: err})
		}
		c.next = n + 1
	}
	if h.start != nil {
		h.start.recent.add(n)
	}
	return c.data
}

// loadBlock is load for a single block.
func (h *History) loadBlock(n uint64, block []byte) error {
	if h.extentCache != nil && h.loadByCachedExtent(n, block) {
		return nil
	}
	return h.load(n, block)
}

// load reads and verifies enough blocks to fill data, beginning with block n. They must all be in
// one file.
func (h *History) load(n uint64, data []byte) error {
	damaged, err := h.loadIntact(n, data)
	if len(damaged) > 0 {
		return damaged[0]
	}
	return err
}

// loadIntact is load, but continues after a damaged block, and returns the error of each. It updates
// the known damage.
func (h *History) loadIntact(n uint64, data []byte) (damaged []error, err error) {
	if !h.damage.overlaps(blockRange(n, n+uint64(len(data)/historyBlock))) {
		if err := h.loadRun(n, data); !isHistoryDamage(err) {
			return nil, err
		}
	}
	// A failed read of several blocks does not say which ones are at fault, and an erasure may have
	// torn it.
	for ; len(data) > 0; data, n = data[historyBlock:], n+1 {
		err := h.checkBlock(n, data[:historyBlock])
		if isHistoryDamage(err) {
			damaged = append(damaged, err)
		} else if err != nil {
			return nil, err
		}
	}
	return damaged, nil
}

// loadRun reads blocks in whichever form their file has.
func (h *History) loadRun(n uint64, data []byte) error {
	f := h.files[n/h.fileBlocks].acquire()
	defer f.release()
	if f.packed {
		return h.loadPacked(f, n, data)
	}
	return h.loadPlain(f, n, data)
}

// loadPlain is load for a plain file.
func (h *History) loadPlain(f vfs.File, n uint64, data []byte) error {
	if err := h.readAt(f, n, data, int64(1+n%h.fileBlocks)*historyBlock); err != nil {
		return err
	}
	for le := binary.LittleEndian; len(data) > 0; data, n = data[historyBlock:], n+1 {
		if le.Uint64(data[trailerOffset:]) != n || le.Uint32(data[trailerOffset+8:]) != h.sum(data) {
			return h.damagedBlock(n, errChecksum)
		}
	}
	return nil
}

// Close closes the files. Rows after the last checkpoint are lost, and replaying the log restores
// them.
func (h *History) Close() error {
	var err error
	for i := range h.files {
		err = errors.Join(err, h.files[i].Close())
	}
	h.files = nil
	return err
}
