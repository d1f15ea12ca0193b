package sim

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"path"
	"slices"

	"github.com/klauspost/compress/s2"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/store"
)

// A server repairs a damaged block of its history with a peer's copy
// (docs/internals/protocol/repair.md). To inject such damage (rot.go) and to check the repair
// (checkhistory.go), the simulator must know which blocks are intact on each disk. A read through
// package store would alert the server to its damage, so this file parses the files itself.
//
// A history file has one of two forms (docs/internals/formats/storage.md). A plain file has a
// header and blocks of 4096 bytes each. A full file is later packed: its blocks are compressed, and
// a table of extents (offset and length) after the header locates them.

// Sizes and offsets in the stored files, in bytes.
const (
	plainBlockBytes  = 4096
	blockRowsBytes   = store.BlockRows * ledger.RowSize
	extentBytes      = 8
	headerBodyAt     = identityEnd + 4
	checkpointRowsAt = 1 + 28 + 16
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// storedBlock is a block of history on a disk.
type storedBlock struct {
	number uint64
	name   string
	node   *inode // nil if the file is missing
	rows   []byte // nil if the block is damaged

	// The remaining fields are set only if the block is intact.
	from, to int  // its byte range in the file
	extentAt int  // the offset of its extent in a packed file, or 0 in a plain file
	durable  bool // a power failure would keep it
}

// checkpointRows returns the length of the history in the server's last durable checkpoint.
func (s *server) checkpointRows() uint64 {
	table := s.disk.tables[s.disk.currentState()+"/index"]
	if table == nil {
		return 0
	}
	value, ok, _ := table.Get([]byte("checkpoint"), nil) // a table in memory never fails
	if !ok {
		return 0
	}
	return binary.LittleEndian.Uint64(value[checkpointRowsAt:])
}

// storedBlocks returns the blocks of the server's last durable checkpoint.
func (s *server) storedBlocks() []storedBlock {
	return s.blocksIn(s.disk.currentState(), s.checkpointRows())
}

// fetchedBlocks returns the durable blocks of a checkpoint that the server has fetched in part.
func (s *server) fetchedBlocks() []storedBlock {
	for _, name := range slices.Sorted(maps.Keys(s.disk.names)) {
		n := s.disk.names[name]
		// The file PROGRESS in a newer state directory says how many rows have been fetched.
		if path.Base(name) == "PROGRESS" && stateBefore(s.disk.currentState(), path.Dir(name)) && n.hasHeader() {
			return s.blocksIn(path.Dir(name), binary.LittleEndian.Uint64(n.data[headerBodyAt:]))
		}
	}
	return nil
}

// hasDamagedBlock reports whether a block of the server's last durable checkpoint is damaged.
func (s *server) hasDamagedBlock() bool {
	return slices.ContainsFunc(s.storedBlocks(), func(b storedBlock) bool { return b.rows == nil })
}

// blocksIn returns the full history blocks in a state directory. rows is the length of the history.
func (s *server) blocksIn(state string, rows uint64) []storedBlock {
	d := s.disk
	identity := d.names[dataDir+"/IDENTITY"]
	if !identity.hasHeader() {
		return nil
	}
	seed := crc32.Checksum(identity.data[identityAt:identityEnd], castagnoli)
	capacity := uint64(s.w.plan.historyBytes / plainBlockBytes) // blocks per file
	// named reports whether a file's directory entry is durable.
	named := func(name string) bool { return d.names[name] == d.durableNames[name] }
	blocks := make([]storedBlock, rows/store.BlockRows)
	for i := range blocks {
		b := &blocks[i]
		b.number = uint64(i)
		b.name = fmt.Sprintf("%s/history-%010d.seg", state, b.number/capacity)
		b.node = d.names[b.name]
		if index := int(b.number % capacity); b.readPlain(seed, index) || b.readPacked(seed, index) {
			b.durable = named(b.name) && named(dataDir+"/CURRENT") && b.node.isRangeDurable(b.from, b.to)
		}
	}
	return blocks
}

// readPlain fills b from a plain (uncompressed) file, and reports whether the block is intact.
// index is the block's position within the file.
func (b *storedBlock) readPlain(seed uint32, index int) bool {
	le, from := binary.LittleEndian, (1+index)*plainBlockBytes
	raw := b.node.read(from, plainBlockBytes)
	// The rows are followed by the block's number (8 bytes) and a checksum (4 bytes).
	if raw == nil || le.Uint64(raw[blockRowsBytes:]) != b.number ||
		le.Uint32(raw[blockRowsBytes+8:]) != crc32.Update(seed, castagnoli, raw[:blockRowsBytes+8]) {
		return false
	}
	b.rows = raw[:blockRowsBytes]
	b.from, b.to = from, from+blockRowsBytes+12
	return true
}

// readPacked is readPlain for a packed file. There, an extent locates each compressed block: its
// upper 48 bits are the offset, and its lower 16 bits the length.
func (b *storedBlock) readPacked(seed uint32, index int) bool {
	le, extentAt := binary.LittleEndian, plainBlockBytes+index*extentBytes
	extent := b.node.read(extentAt, extentBytes)
	// RBANKHPK is the magic of a packed file. If the header is damaged, try the block anyway.
	if extent == nil || b.node.hasHeader() && !bytes.HasPrefix(b.node.data, []byte("RBANKHPK")) {
		return false
	}
	from := int(le.Uint64(extent) >> 16)
	raw := b.node.read(from, int(le.Uint16(extent)))
	if len(raw) <= 4 || le.Uint32(raw) != crc32.Update(seed^uint32(b.number), castagnoli, raw[4:]) {
		return false
	}
	rows, err := s2.Decode(nil, raw[4:])
	if err != nil {
		return false
	}
	b.rows, b.extentAt = rows, extentAt
	b.from, b.to = from, from+len(raw)
	return true
}

// hasHeader reports whether a file, which may be missing, begins with an intact header.
func (n *inode) hasHeader() bool {
	fixed := n.read(0, headerBodyAt)
	if fixed == nil {
		return false
	}
	end := headerBodyAt + int(binary.LittleEndian.Uint32(fixed[identityEnd:]))
	raw := n.read(0, end+4)
	return raw != nil && crc32.Checksum(raw[:end], castagnoli) == binary.LittleEndian.Uint32(raw[end:])
}

// read returns bytes of a file, or nil if they are missing or unreadable.
func (n *inode) read(from, size int) []byte {
	if n == nil || from+size > len(n.data) || !n.readable(int64(from), size) {
		return nil
	}
	return n.data[from : from+size]
}

// readable reports whether a byte range is free of bad sectors.
func (n *inode) readable(from int64, size int) bool {
	return !slices.ContainsFunc(n.badSectors, func(s int64) bool {
		return s*sectorBytes < from+int64(size) && from < (s+1)*sectorBytes
	})
}
