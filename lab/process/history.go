package process

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// The layout of history files, as docs/reference/formats.md gives it.
const (
	historyBlockBytes   = 4096
	checkedBlockBytes   = 3980 // of a plain block; the rest is padding
	checkedHeaderBytes  = 64
	historyMagicBytes   = 8
	historyExtentBytes  = 8
	packedHistoryLetter = 'K' // the last one of the magic
)

// HistoryPart is a part of a history file.
type HistoryPart int

// Parts of a history file.
const (
	HistoryRows   HistoryPart = iota
	HistoryExtent             // in a plain file, which has none, the rows instead
	HistoryHeader             // behind its magic
)

// HistoryFiles lists the history files of a data directory that has one generation, oldest first.
func HistoryFiles(dir string) []string {
	names, _ := filepath.Glob(filepath.Join(dir, "state*", "history-*.seg")) // the pattern is valid
	return names
}

// FlipHistoryBit changes one bit that belongs to a block of a history file, in place, and reports
// whether the file is packed. The server may be running. draw returns a number below another.
func FlipHistoryBit(name string, block int, part HistoryPart, draw func(int) int) (packed bool, err error) {
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	extentAt := historyBlockBytes + block*historyExtentBytes
	head := make([]byte, extentAt+historyExtentBytes)
	if _, err := f.ReadAt(head, 0); err != nil {
		return false, fmt.Errorf("read %s: %w", name, err)
	}
	packed = head[historyMagicBytes-1] == packedHistoryLetter
	var at int
	switch extent := binary.LittleEndian.Uint64(head[extentAt:]); {
	case part == HistoryHeader:
		at = historyMagicBytes + draw(checkedHeaderBytes-historyMagicBytes)
	case !packed:
		at = (1+block)*historyBlockBytes + draw(checkedBlockBytes)
	case part == HistoryExtent:
		at = extentAt + draw(historyExtentBytes)
	default:
		at = int(extent>>16) + draw(int(extent&0xffff))
	}
	b := make([]byte, 1)
	if _, err := f.ReadAt(b, int64(at)); err != nil {
		return false, fmt.Errorf("read %s at %d: %w", name, at, err)
	}
	b[0] ^= 1 << draw(8)
	_, err = f.WriteAt(b, int64(at))
	return packed, err
}
