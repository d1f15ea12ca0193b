package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

const erasingMagic datadir.Magic = "RBANKERA"

const (
	erasingName = "ERASING"
	// erasingBlocks is the maximum number of blocks in ERASING, which must fit into a datadir
	// header.
	erasingBlocks = 15
	erasingSize   = 8 + historyBlock // number of the block, the block
)

// EraseText implements ledger.History. Blocks that are already in files are overwritten in place.
// They are first saved in ERASING, so that a restart can repair a torn write. It panics on failure,
// like Append.
func (h *History) EraseText(positions []uint64) {
	h.rewrites++
	slices.Sort(positions)
	var blocks []byte
	for len(positions) > 0 {
		n := positions[0] / blockRows
		block, changed := h.block(n), false
		for ; len(positions) > 0 && positions[0]/blockRows == n; positions = positions[1:] {
			changed = ledger.EraseRow(block[positions[0]%blockRows*ledger.RowSize:][:ledger.RowSize]) || changed
		}
		if changed && n < h.rows/blockRows { // the tail block has no checksum yet
			binary.LittleEndian.PutUint32(block[trailerOffset+8:], h.sum(block))
			if n < h.firstUnwritten() {
				blocks = append(binary.LittleEndian.AppendUint64(blocks, n), block...)
			}
		}
		if len(blocks) == erasingBlocks*erasingSize || len(positions) == 0 {
			if err := h.rewrite(blocks); err != nil {
				panic(&datadir.ReadError{Err: err})
			}
			blocks = blocks[:0]
		}
	}
	h.openErasure = 0
}

// erasing returns the name of ERASING in the data directory.
func (h *History) erasing() string { return h.fs.PathJoin(h.fs.PathBase(h.path), erasingName) }

// rewrite replaces blocks that are in files, in whichever form each file has.
func (h *History) rewrite(blocks []byte) error {
	var plain, packed []byte
	for b := range slices.Chunk(blocks, erasingSize) {
		file := binary.LittleEndian.Uint64(b) / h.fileBlocks
		if job := h.packing; job != nil && job.number == file {
			if err := job.cancel(); err != nil {
				return err
			}
		}
		if h.isPacked(file) {
			packed = append(packed, b...)
		} else {
			plain = append(plain, b...)
		}
	}
	if err := h.erasePlain(plain); err != nil {
		return err
	}
	return h.erasePacked(packed)
}

func (h *History) erasePlain(blocks []byte) error {
	if len(blocks) == 0 {
		return nil
	}
	if err := h.dir.Write(h.erasing(), erasingMagic, blocks); err != nil {
		return err
	}
	return h.writeInPlace(blocks)
}

// writeInPlace overwrites blocks of plain files and makes them durable. blocks is in the format of
// ERASING.
func (h *History) writeInPlace(blocks []byte) error {
	h.checks.mu.Lock()
	defer h.checks.mu.Unlock()
	for ; len(blocks) >= erasingSize; blocks = blocks[erasingSize:] {
		n := binary.LittleEndian.Uint64(blocks)
		h.checks.cancel(n, n+1)
		f := h.files[n/h.fileBlocks]
		_, err := f.WriteAt(blocks[8:erasingSize], int64(1+n%h.fileBlocks)*historyBlock)
		if err == nil {
			err = f.SyncData()
		}
		if err != nil {
			return fmt.Errorf("rewrite %s: %w (this server must stop)", historyFiles.Name(n/h.fileBlocks), err)
		}
		h.damage.remove(blockRange(n, n+1))
	}
	return nil
}

// recoverErasure completes an erasure that a crash may have interrupted, and removes ERASING. It
// skips blocks beyond the checkpoint, because replaying the log writes and erases them again. It
// also skips the blocks of files that have been packed since, which only happens after the erasure
// is complete.
func (h *History) recoverErasure() error {
	blocks, err := h.dir.Read(h.erasing(), erasingMagic)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if errors.Is(err, datadir.ErrDamaged) { // the file may have patchesMagic instead
		if patches, other := h.dir.Read(h.erasing(), patchesMagic); !errors.Is(other, datadir.ErrDamaged) {
			if err = other; err == nil {
				err = h.recoverPatches(patches)
			}
		}
	}
	if err != nil {
		return err
	}
	for ; len(blocks) >= erasingSize; blocks = blocks[erasingSize:] {
		if n := binary.LittleEndian.Uint64(blocks); n < h.rows/blockRows && !h.isPacked(n/h.fileBlocks) {
			invariant.Sometimes("storage: ended an erasure that was interrupted")
			if err := h.writeInPlace(blocks[:erasingSize]); err != nil {
				return err
			}
		}
	}
	return h.removeErasing()
}

// removeErasing durably removes ERASING, whose writes must be complete.
func (h *History) removeErasing() error {
	if err := h.fs.Remove(h.dir.File(h.erasing())); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove %s: %w", h.dir.File(h.erasing()), err)
	}
	return datadir.SyncDir(h.fs, h.path)
}
