package store

import (
	"encoding/binary"
	"fmt"
	"slices"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/codec"
	"raftbank/internal/support/invariant"
)

// patchesMagic marks an ERASING that has patches of packed files instead of whole blocks. Both
// kinds use the same file name. Each erasure therefore overwrites the previous one's copy, which
// may contain the text that is now being erased.
const patchesMagic datadir.Magic = "RBANKERP"

// patch replaces a packed block. It names every byte that it writes, so it can be applied again
// after a crash, whatever part of it had reached the disk.
type patch struct {
	block    uint64
	old, new extent
	data     []byte // new.length() bytes
}

// erasePacked replaces blocks of packed files. blocks is in the form of ERASING.
func (h *History) erasePacked(blocks []byte) error {
	if len(blocks) == 0 {
		return nil
	}
	invariant.Sometimes("storage: erased text in a packed file")
	patches, err := h.planPatches(blocks)
	if err != nil {
		return err
	}
	var body []byte
	for _, p := range patches {
		body = binary.LittleEndian.AppendUint64(body, p.block)
		body = append(p.new.appendTo(p.old.appendTo(body)), p.data...)
	}
	// This syncs the directory, so the unpacked files that were replaced cannot come back.
	if err := h.dir.Write(h.erasing(), patchesMagic, body); err != nil {
		return err
	}
	return h.applyPatches(patches)
}

// planPatches packs the blocks and finds places for them. A block can grow, because its other rows
// may have referred to the erased text. It then moves to the end of its file.
func (h *History) planPatches(blocks []byte) (patches []patch, err error) {
	packer, ends := blockPacker{seed: h.seed}, map[uint64]int64{}
	for b := range slices.Chunk(blocks, erasingSize) {
		n := binary.LittleEndian.Uint64(b)
		file := n / h.fileBlocks
		// The block may have come from the cache. A damaged extent must not direct a write.
		if err := h.load(n, make([]byte, historyBlock)); err != nil {
			return nil, err
		}
		f, old := h.files[file].current(), extentOf(h.extents) // which load has just verified
		p := patch{block: n, old: old, data: packer.pack(nil, n, b[8:])}
		p.new = newExtent(p.old.offset(), len(p.data))
		if len(p.data) > p.old.length() {
			info, err := f.Stat()
			if err != nil {
				return nil, fmt.Errorf("stat %s: %w", h.fileName(file), err)
			}
			p.new = newExtent(max(ends[file], info.Size()), len(p.data))
			ends[file] = p.new.end()
		}
		patches = append(patches, p)
	}
	return patches, nil
}

// applyPatches writes patches and makes them durable.
func (h *History) applyPatches(patches []patch) error {
	h.checks.mu.Lock()
	defer h.checks.mu.Unlock()
	for _, p := range patches {
		h.checks.cancel(p.block, p.block+1)
		file := h.files[p.block/h.fileBlocks]
		f := file.current()
		_, err := f.WriteAt(make([]byte, p.old.length()), p.old.offset())
		if err == nil {
			_, err = f.WriteAt(p.data, p.new.offset())
		}
		if err == nil {
			_, err = f.WriteAt(p.new.appendTo(nil), extentOffset(p.block%h.fileBlocks))
		}
		if err == nil {
			err = file.SyncData()
		}
		if err != nil {
			return fmt.Errorf("rewrite %s: %w (this server must stop)", historyFiles.Name(p.block/h.fileBlocks), err)
		}
	}
	return nil
}

// recoverPatches applies the patches of ERASING again. It skips those of a file whose packed form
// was lost in the crash, because replaying the log repeats that erasure.
func (h *History) recoverPatches(body []byte) error {
	var patches []patch
	r := codec.NewReader(body)
	for r.Err() == nil && r.Len() > 0 {
		p := patch{block: r.Uint64(), old: extent(r.Uint64()), new: extent(r.Uint64())}
		p.data = r.Bytes(uint64(p.new.length()))
		if h.isPacked(p.block / h.fileBlocks) {
			patches = append(patches, p)
		}
	}
	if r.End() != nil {
		return datadir.Damaged(h.dir.File(h.erasing()), "cannot be decoded")
	}
	// The last process may have been killed before it made the name ERASING durable.
	if err := datadir.SyncDir(h.fs, h.path); err != nil {
		return err
	}
	return h.applyPatches(patches)
}
