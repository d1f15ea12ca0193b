package store

import (
	"errors"

	"raftbank/internal/storage/datadir"
)

// Checker verifies the history as it is on disk, bypassing the block cache and the page cache. One
// goroutine at a time may use it, concurrently with the Store, until the Store is closed.
type Checker struct {
	from   *History // a reader of its own
	blocks uint64   // number of blocks in files when the checker was created
	buf    []byte
}

// Checked is the result of Checker.Check.
type Checked struct {
	Next    uint64 // the position at which to continue
	Bytes   uint64 // size of the checked blocks in their plain form
	Damaged int    // number of damaged blocks, which Store.Damage now lists
	Headers int    // number of damaged headers, which have been rewritten
}

// Checker returns a checker of the rows that are in files now.
func (s *Store) Checker() *Checker { return s.history.checker() }

func (h *History) checker() *Checker { return &Checker{from: h.reader(), blocks: h.firstUnwritten()} }

// Rows returns the position at which the checker's work ends.
func (c *Checker) Rows() uint64 { return c.blocks * blockRows }

// Check verifies up to the given number of blocks of one file, beginning with the block that
// contains position, and updates Store.Damage. If that is the file's first block, it also verifies
// the header, and repairs it if necessary.
//
// Errors: datadir.ErrGone, and I/O errors that do not indicate damage.
func (c *Checker) Check(position uint64, blocks int) (Checked, error) {
	h, first := c.from, position/blockRows
	if first >= c.blocks {
		return Checked{Next: c.Rows()}, nil
	}
	file := first / h.fileBlocks
	end := min(first+uint64(max(1, blocks)), (file+1)*h.fileBlocks, c.blocks)
	result := Checked{Next: end * blockRows, Bytes: (end - first) * historyBlock}
	if err := h.checkLinked(file); err != nil {
		return Checked{}, err
	}
	c.uncache(first, end)
	if first%h.fileBlocks == 0 {
		repaired, err := c.checkHeader(file)
		if err != nil {
			return Checked{}, err
		}
		if repaired {
			result.Headers++
		}
	}
	if size := min(runBlocks, end-first) * historyBlock; uint64(len(c.buf)) < size {
		c.buf = make([]byte, size)
	}
	for n := first; n < end; n += runBlocks {
		damaged, err := h.loadIntact(n, c.buf[:min(runBlocks, end-n)*historyBlock])
		if err != nil {
			return Checked{}, err
		}
		result.Damaged += len(damaged)
	}
	return result, nil
}

// uncache evicts the blocks in [first, end) from the page cache. It evicts their file from its
// start, because the kernel drops only whole groups of pages and could keep a group that begins
// before the blocks. A packed file is evicted as a whole, once per pass, because its blocks can be
// anywhere in it.
func (c *Checker) uncache(first, end uint64) {
	const largestPageGroup = 2 << 20
	h := c.from
	f := h.files[first/h.fileBlocks].acquire()
	defer f.release()
	in := first % h.fileBlocks
	switch {
	case !f.packed:
		dropCache(f, (int64(in+end-first)*historyBlock/largestPageGroup+1)*largestPageGroup)
	case in == 0:
		dropCache(f, 1<<40)
	}
}

// checkHeader writes the header of a file again if it is damaged. The file was valid when it was
// opened, so a header of another file or directory is damage too.
func (c *Checker) checkHeader(file uint64) (repaired bool, err error) {
	h := c.from
	f := h.files[file].acquire()
	defer f.release()
	header, err := h.readHeader(f, file)
	if err == nil && header.capacity == h.fileBlocks && header.packed == f.packed {
		return false, nil
	}
	invalid := errors.Is(err, datadir.ErrDamaged) || errors.Is(err, datadir.ErrForeignDir)
	if err != nil && !invalid {
		return false, err
	}
	return true, h.repairHeader(file)
}
