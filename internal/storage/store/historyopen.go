package store

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/platform"
)

// This file opens the files of a history, whatever damage they have. It repairs headers, and records
// the blocks of short and missing files as damaged.

// olderFileBlocks is the capacity of the files in a history that an early version of raftbank
// created.
const olderFileBlocks = 65536

// openFiles opens the files that have the first blocks of the history.
func (h *History) openFiles(blocks uint64) error {
	if blocks == 0 {
		return nil
	}
	if err := h.findCapacity(blocks); err != nil {
		return err
	}
	for n := uint64(0); n*h.fileBlocks < blocks; n++ {
		if err := h.open(n, min(h.fileBlocks, blocks-n*h.fileBlocks)); err != nil {
			return err
		}
	}
	return nil
}

// findCapacity sets fileBlocks to the capacity with which the history began. Every header has it. If
// none is intact, the configured one applies, unless the first file has more blocks than that.
func (h *History) findCapacity(blocks uint64) error {
	numbers, err := historyFiles.In(h.fs, h.path)
	if err != nil {
		return err
	}
	larger := false
	for _, n := range numbers {
		f, err := h.fs.Open(h.fileName(n))
		if err != nil {
			return fmt.Errorf("open %s: %w", h.fileName(n), err)
		}
		header, err := h.readHeader(f, n)
		if err == nil && header.capacity == 0 && n == 0 {
			older := h.reader()
			older.fileBlocks = olderFileBlocks
			larger, _, err = older.findIntactBlock(f, h.fileBlocks, min(blocks, olderFileBlocks))
		}
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
		if header.capacity > 0 {
			h.fileBlocks = header.capacity
			return nil
		}
	}
	if larger {
		h.fileBlocks = olderFileBlocks
	}
	return nil
}

// findIntactBlock reports whether a file has an intact block with a number in [first, end), and
// whether that block is packed. If every read fails with EIO it returns an error, because the disk
// and not the file may be at fault.
func (h *History) findIntactBlock(f vfs.File, first, end uint64) (found, packed bool, err error) {
	block := make([]byte, historyBlock)
	unreadable := first < end && isUnreadable(f, 0) && isUnreadable(f, historyBlock)
	for n := first; n < end; n++ {
		if err := h.loadPlain(f, n, block); !isHistoryDamage(err) {
			return err == nil, false, err
		}
		err := h.loadPacked(f, n, block)
		damage, ok := AsHistoryDamage(err)
		if !ok {
			return err == nil, true, err
		}
		unreadable = unreadable && platform.IsUnreadable(damage.Cause)
	}
	if unreadable {
		return false, false, fmt.Errorf("read %s: %w", h.fileName(first/h.fileBlocks), platform.ErrUnreadable)
	}
	return false, false, nil
}

func isUnreadable(f vfs.File, offset int64) bool {
	_, err := f.ReadAt(make([]byte, 1), offset)
	return platform.IsUnreadable(err)
}

// open opens file n, which must contain the given number of blocks. A missing file is created as a
// plain one.
func (h *History) open(n, blocks uint64) error {
	name := h.fileName(n)
	_, statErr := h.fs.Stat(name)
	f, err := h.fs.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return fmt.Errorf("open %s: %w", name, err)
	}
	h.files = append(h.files, newHistoryFile(f, false))
	if errors.Is(statErr, fs.ErrNotExist) {
		if err := datadir.SyncDir(h.fs, h.path); err != nil {
			return err
		}
	}
	header, err := h.readHeader(f, n)
	garbled := header.capacity == 0
	if err == nil && garbled {
		_, header.packed, err = h.findIntactBlock(f, n*h.fileBlocks, n*h.fileBlocks+blocks)
	}
	switch {
	case err != nil:
		return err
	case !garbled && header.capacity != h.fileBlocks:
		return datadir.Damaged(name, "has a capacity of %d blocks, not %d", header.capacity, h.fileBlocks)
	case header.packed && blocks < h.fileBlocks:
		return datadir.Damaged(name, "is packed, but the checkpoint ends within it")
	case header.packed:
		h.files[n] = newHistoryFile(f, true)
	default:
		header.size = int64(1+blocks) * historyBlock
	}
	info, err := f.Stat()
	if err != nil {
		return fmt.Errorf("stat %s: %w", name, err)
	}
	if !garbled && info.Size() >= header.size {
		return nil
	}
	checked, err := h.checker().Check(n*h.fileBlocks*blockRows, int(blocks))
	if err == nil && checked.Damaged == 0 && checked.Headers == 0 {
		return h.repairHeader(n) // a packed file has lost only the zeros that an erasure left
	}
	return err
}
