package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/platform"
)

// fileHeader is the header of a history file, without the file's number.
type fileHeader struct {
	capacity uint64 // in blocks; never 0 in a valid header
	packed   bool
	size     int64 // of a packed file, when the header was written
}

// encodeHeader returns the first block of file n.
func (h *History) encodeHeader(n uint64, header fileHeader) []byte {
	magic := historyMagic
	body := binary.LittleEndian.AppendUint64(nil, n)
	body = binary.LittleEndian.AppendUint64(body, header.capacity)
	if header.packed {
		magic = packedMagic
		body = binary.LittleEndian.AppendUint64(body, uint64(header.size))
	}
	block := make([]byte, historyBlock)
	copy(block, h.dir.Header(magic, body))
	return block
}

// readHeader reads the header of file n. It returns the zero value for one that is garbled or
// unreadable. An intact header of another file is an error, because files may have been mixed up.
// Errors: datadir.ErrDamaged, datadir.ErrForeignDir, those of the disk.
func (h *History) readHeader(f vfs.File, n uint64) (fileHeader, error) {
	name, block := h.fileName(n), make([]byte, historyBlock)
	_, err := f.ReadAt(block, 0)
	if platform.IsUnreadable(err) {
		return fileHeader{}, nil
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return fileHeader{}, fmt.Errorf("read %s: %w", name, err)
	}
	magic, bodySize := historyMagic, 16
	if datadir.Magic(block[:len(packedMagic)]) == packedMagic {
		magic, bodySize = packedMagic, 24
	}
	body, err := h.dir.CheckHeader(name, block, magic)
	// An unknown version is damage too. A newer format would need a higher format level, and the
	// checkpoint's level has already been accepted.
	if errors.Is(err, datadir.ErrDamaged) || errors.Is(err, datadir.ErrNewerFormat) {
		return fileHeader{}, nil
	}
	if err != nil {
		return fileHeader{}, err
	}
	if len(body) != bodySize || binary.LittleEndian.Uint64(body) != n || binary.LittleEndian.Uint64(body[8:]) == 0 {
		return fileHeader{}, datadir.Damaged(name, "has an invalid header")
	}
	header := fileHeader{capacity: binary.LittleEndian.Uint64(body[8:]), packed: magic == packedMagic}
	if header.packed {
		header.size = int64(binary.LittleEndian.Uint64(body[16:]))
	}
	return header, nil
}

// repairHeader writes the header of file n again. It shares no sector with a block or an extent.
func (h *History) repairHeader(n uint64) error {
	f := h.files[n].acquire()
	defer f.release()
	info, err := f.Stat()
	if err == nil {
		header := fileHeader{capacity: h.fileBlocks, packed: f.packed, size: info.Size()}
		_, err = f.WriteAt(h.encodeHeader(n, header), 0)
	}
	if err == nil {
		err = h.files[n].SyncData()
	}
	if err != nil {
		return h.repairError(n, err)
	}
	h.damage.countRepairs(0, 1)
	return nil
}
