package store

import (
	"raftbank/internal/planted"
)

// What hooks of package planted need. A normal build drops all of it but plantedIndexed, of which the
// field remains.

// plantedIndexed returns the first of that many rows whose id may not be in the table.
func (s *indexState) plantedIndexed(rows uint64) uint64 {
	if planted.On(planted.IdsMissing) {
		return rows
	}
	return min(rows, s.indexed)
}

// plantedKeep counts the full blocks behind the checkpoint's end as history.
func (h *History) plantedKeep() error {
	if len(h.files) == 0 {
		return nil
	}
	info, err := h.files[len(h.files)-1].Stat()
	if err != nil {
		return err
	}
	blocks := uint64(len(h.files)-1)*h.fileBlocks + uint64(info.Size())/historyBlock - 1
	h.rows = max(h.rows, blocks*blockRows)
	return nil
}
