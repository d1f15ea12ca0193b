package store

import (
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/platform"
)

// This file writes repaired blocks. A crash leaves each of them repaired or still damaged, and harms
// no other block.

// replaceDamaged writes those blocks of a copy that are known to be damaged, and returns their number.
func (h *History) replaceDamaged(c Copy) (repaired int, err error) {
	// The source may have erased text that this replica has yet to erase. That erasure will find
	// nothing to do, so no older form of the block may remain: not in the packer's copy, not in
	// ERASING and not in the cache. ERASING also has offsets, which change in a packed file.
	h.rewrites++
	if h.packing != nil {
		if err := h.packing.cancel(); err != nil {
			return 0, err
		}
	}
	if err := h.removeErasing(); err != nil {
		return 0, err
	}
	h.checks.mu.Lock()
	defer h.checks.mu.Unlock()
	clear(h.checks.open) // a packed file is replaced as a whole
	for n, end := c.First/blockRows, c.end()/blockRows; n < end; {
		file := n / h.fileBlocks
		var blocks []uint64
		for ; n < end && n/h.fileBlocks == file; n++ {
			if h.damage.overlaps(blockRange(n, n+1)) {
				blocks = append(blocks, n)
				h.cache[n%uint64(len(h.cache))].next = 0
			}
		}
		switch {
		case len(blocks) == 0:
		case h.isPacked(file):
			err = h.repairPacked(file, blocks, c)
		default:
			err = h.repairPlain(file, blocks, c)
		}
		if err != nil {
			return repaired, err
		}
		h.markRepaired(blocks)
		repaired += len(blocks)
	}
	return repaired, nil
}

// repairPlain overwrites blocks of a plain file. Each has its sectors to itself.
func (h *History) repairPlain(file uint64, blocks []uint64, c Copy) error {
	f := h.files[file]
	for _, n := range blocks {
		block := make([]byte, historyBlock)
		copy(block[:trailerOffset], c.from(n*blockRows))
		h.seal(block, n)
		if _, err := f.WriteAt(block, int64(1+n%h.fileBlocks)*historyBlock); err != nil {
			return h.unlessDiskFull(file, err)
		}
	}
	if err := f.SyncData(); err != nil {
		return h.repairError(file, err)
	}
	return nil
}

// repairPacked replaces a packed file with a new one, as a packJob does. It cannot write in place: a
// damaged extent no longer says where the old block is, whose text would escape a later erasure, and
// an unreadable sector cannot be written in part.
func (h *History) repairPacked(file uint64, blocks []uint64, c Copy) error {
	name := h.fs.PathJoin(h.path, packingName)
	out, err := h.fs.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return h.unlessDiskFull(file, err)
	}
	var old *fileVersion
	err = h.copyPacked(out, file, blocks, c)
	if err == nil {
		err = out.SyncData()
	}
	if err == nil {
		old, err = h.replaceFile(file, out)
	}
	if err != nil {
		_ = out.Close() // the file is deleted
		if err := h.removeIfPresent(packingName); err != nil {
			return err
		}
		return h.unlessDiskFull(file, err)
	}
	defer old.release()
	return datadir.SyncDir(h.fs, h.path)
}

// copyPacked writes a packed file again, with some blocks from a copy. Other blocks that are damaged
// get an empty extent, and so remain damaged.
func (h *History) copyPacked(out vfs.File, file uint64, blocks []uint64, c Copy) error {
	packer := blockPacker{seed: h.seed}
	size := extentOffset(h.fileBlocks)
	var extents, run []byte
	for n, end := file*h.fileBlocks, (file+1)*h.fileBlocks; n < end; n++ {
		at := len(run)
		if _, ok := slices.BinarySearch(blocks, n); ok {
			run = packer.pack(run, n, c.from(n*blockRows))
		} else if packed, err := h.packedBlock(h.files[file].current(), n); err == nil {
			run = append(run, packed...)
		} else if isHistoryDamage(err) {
			h.damage.add(blockRange(n, n+1))
		} else {
			return err
		}
		extents = newExtent(size+int64(at), len(run)-at).appendTo(extents)
		if len(run) < writeBehind && n+1 < end {
			continue
		}
		if _, err := out.WriteAt(run, size); err != nil {
			return err
		}
		size += int64(len(run))
		run = run[:0]
	}
	header := h.encodeHeader(file, fileHeader{capacity: h.fileBlocks, packed: true, size: size})
	_, err := out.WriteAt(append(header, extents...), 0)
	return err
}

// markRepaired takes blocks out of the known damage.
func (h *History) markRepaired(blocks []uint64) {
	for _, n := range blocks {
		h.damage.remove(blockRange(n, n+1))
	}
	h.damage.countRepairs(len(blocks), 0)
}

// unlessDiskFull is repairError for a step that can be retried once the disk has free space.
func (h *History) unlessDiskFull(file uint64, err error) error {
	if platform.IsDiskFull(err) {
		return fmt.Errorf("%w: write %s: %w", ErrNotRepaired, h.fileName(file), err)
	}
	return h.repairError(file, err)
}

func (h *History) repairError(file uint64, err error) error {
	return fmt.Errorf("repair %s: %w (this server must stop)", h.fileName(file), err)
}
