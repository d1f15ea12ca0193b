package store

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/klauspost/compress/s2"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

// This file has the format of a packed history file (docs/internals/formats/storage.md) and reads it.

const (
	packedMagic datadir.Magic = "RBANKHPK"

	extentSize = 8
	// maxPackedBlock bounds a packed block: its checksum, and rows that do not compress at all.
	maxPackedBlock = historyBlock
	// runBlocks is how many blocks are read or packed together, which bounds the buffers.
	runBlocks = 64
)

// extent says where a packed block is in its file. The low 16 bits are the length, and the bits
// above them are the offset.
type extent uint64

func newExtent(offset int64, length int) extent { return extent(offset)<<16 | extent(length) }

func extentOf(b []byte) extent { return extent(binary.LittleEndian.Uint64(b)) }

func (e extent) offset() int64 { return int64(e >> 16) }

func (e extent) length() int { return int(e & 0xffff) }

func (e extent) end() int64 { return e.offset() + int64(e.length()) }

func (e extent) appendTo(b []byte) []byte { return binary.LittleEndian.AppendUint64(b, uint64(e)) }

// extentOffset returns where a packed file has the extent of its i-th block.
func extentOffset(i uint64) int64 { return historyBlock + int64(i)*extentSize }

// packedSum returns the checksum of block n. It covers the number, so a wrong extent is detected.
func packedSum(seed uint32, n uint64, compressed []byte) uint32 {
	return datadir.Checksum(seed^uint32(n)^uint32(n>>32), compressed)
}

// sealPacked writes the checksum with which the packed form of block n begins.
func sealPacked(seed uint32, n uint64, packed []byte) {
	binary.LittleEndian.PutUint32(packed, packedSum(seed, n, packed[4:]))
}

// matchesSum reports whether the packed form of block n begins with its checksum.
func matchesSum(seed uint32, n uint64, packed []byte) bool {
	return len(packed) > 4 && binary.LittleEndian.Uint32(packed) == packedSum(seed, n, packed[4:])
}

// blockPacker compresses blocks.
type blockPacker struct {
	seed  uint32
	check [trailerOffset]byte
}

// pack appends the packed form of block n. It decodes the result again, because the original is
// about to be deleted, and a fault of the encoder would strike every replica alike.
func (p *blockPacker) pack(b []byte, n uint64, block []byte) []byte {
	rows, at := block[:trailerOffset], len(b)
	b = slices.Grow(b, maxPackedBlock)[:at+maxPackedBlock]
	//lint:ignore SA1019 S2 is part of the stored format
	size := copy(b[at+4:], s2.Encode(b[at+4:], rows))
	b = b[:at+4+size]
	sealPacked(p.seed, n, b[at:])
	invariant.Check(unpackBlock(p.check[:], p.seed, n, b[at:]) && bytes.Equal(p.check[:], rows), "a packed block decodes to its rows")
	return b
}

// unpackBlock decodes the rows of block n into the beginning of block. It reports whether the packed
// form was intact.
func unpackBlock(block []byte, seed uint32, n uint64, packed []byte) bool {
	if !matchesSum(seed, n, packed) {
		return false
	}
	if size, err := s2.DecodedLen(packed[4:]); err != nil || size != trailerOffset {
		return false
	}
	_, err := s2.Decode(block[:trailerOffset], packed[4:])
	return err == nil
}

// loadPacked is load for a packed file. The blocks get no trailers.
func (h *History) loadPacked(f vfs.File, n uint64, data []byte) error {
	for len(data) > 0 {
		count := min(len(data)/historyBlock, runBlocks)
		h.extents = slices.Grow(h.extents[:0], count*extentSize)[:count*extentSize]
		if err := h.readAt(f, n, h.extents, extentOffset(n%h.fileBlocks)); err != nil {
			return err
		}
		for rest := h.extents; len(rest) > 0; {
			run, err := h.readRun(f, n, rest)
			if err != nil {
				return err
			}
			for more := true; more; more = len(run) > 0 {
				size := extentOf(rest).length()
				if !unpackBlock(data, h.seed, n, run[:size]) {
					return h.damagedBlock(n, errChecksum)
				}
				run = run[size:]
				rest = rest[extentSize:]
				data = data[historyBlock:]
				n++
			}
		}
	}
	return nil
}

// readRun reads block n, whose extent is the first, and the blocks that follow it without a gap.
func (h *History) readRun(f vfs.File, n uint64, extents []byte) ([]byte, error) {
	from := extentOf(extents).offset()
	to := from
	for ; len(extents) > 0; extents = extents[extentSize:] {
		e := extentOf(extents)
		if e.offset() != to || e.length() > maxPackedBlock {
			break
		}
		to = e.end()
	}
	if to == from {
		return nil, h.damagedBlock(n, errChecksum)
	}
	h.run = slices.Grow(h.run[:0], int(to-from))[:to-from]
	return h.run, h.readAt(f, n, h.run, from)
}

// packedBlock returns the verified packed form of block n, which is good until the next read.
func (h *History) packedBlock(f vfs.File, n uint64) ([]byte, error) {
	h.extents = slices.Grow(h.extents[:0], extentSize)[:extentSize]
	if err := h.readAt(f, n, h.extents, extentOffset(n%h.fileBlocks)); err != nil {
		return nil, err
	}
	packed, err := h.readRun(f, n, h.extents)
	if err == nil && !matchesSum(h.seed, n, packed) {
		err = h.damagedBlock(n, errChecksum)
	}
	return packed, err
}
