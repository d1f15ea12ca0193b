package store

import (
	"bytes"
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
)

// This file has what a repair from a backup needs beyond a repair from a peer. Unlike a peer, a
// backup may come from a different history, and may be old enough to lack any number of erasures.

// Bounds of one call of Store.Erasures.
const (
	scanBlocks = 512
	scanErased = 16 << 10
)

// Erasures scans a range of rows for erasures, and returns the positions of the text rows that they
// erase. next is where the scan stopped: at a damaged block, at the end of the range or the
// history, or after a bounded amount of work. It may be called before State. It returns only I/O
// errors that do not indicate damage.
func (s *Store) Erasures(rows RowRange) (erased []uint64, next uint64, err error) {
	h := s.history
	end := min(rows.End, h.rows)
	block := make([]byte, historyBlock)
	next = rows.First
	for read := 0; next < end && read < scanBlocks && len(erased) < scanErased; read++ {
		n := next / blockRows
		err := h.loadUncached(n, block)
		if isHistoryDamage(err) {
			break
		}
		if err != nil {
			return nil, 0, err
		}
		for ; next < min(end, (n+1)*blockRows); next++ {
			erased = append(erased, ledger.ErasedBy(block[next%blockRows*ledger.RowSize:])...)
		}
	}
	return erased, next, nil
}

// CheckOrigin returns an error unless a copy of rows from a backup belongs to this history.
// previous and next are the backup's rows just before and after the copy, or empty.
//
// A matching bank id is no proof, because data directories may have been emptied or rolled back.
// The proof is Raft's log matching property: a row names its log entry, no term is used twice, and
// two logs with the same entry are equal up to that entry. A match proves nothing about later rows,
// so CheckOrigin must match something at or after the end of the copy.
//
// Errors: ErrNotRepaired, and I/O errors.
func (s *Store) CheckOrigin(c Copy, previous, next []byte) error {
	h := s.history
	var last ledger.Row
	if c.end() <= c.First || c.end() > h.rows || last.Decode(c.from(c.end()-1)) != nil {
		return fmt.Errorf("%w: the backup's rows are invalid", ErrNotRepaired)
	}
	if c.First > 0 {
		own, err := h.intactRow(c.First - 1)
		if err != nil {
			return err
		}
		if own != nil && !sameRow(own, previous) {
			return otherHistory(c.First - 1)
		}
	}
	own, err := h.intactRow(c.end())
	var following ledger.Row
	switch {
	case err != nil:
		return err
	case own != nil && len(next) > 0:
		if !sameRow(own, next) {
			return otherHistory(c.end())
		}
		return nil
	case own != nil && following.Decode(own) == nil && following.Term == last.Term:
		return nil // the backup ends with the copy, and the next own row has the same term
	case c.end() == s.last.Rows && s.last.Term == last.Term:
		return nil // the checkpoint ends with the copy, in the same term
	}
	return fmt.Errorf("%w: the backup cannot be matched with this history, because one of them lacks row %d", ErrNotRepaired, c.end())
}

func otherHistory(position uint64) error {
	return fmt.Errorf("%w: row %d differs in the backup, which is of another bank or of data that was rolled back", ErrNotRepaired, position)
}

// intactRow returns an encoded row, or nil if it is damaged or beyond the end.
func (h *History) intactRow(position uint64) ([]byte, error) {
	if position >= h.rows {
		return nil, nil
	}
	block := make([]byte, historyBlock)
	err := h.loadUncached(position/blockRows, block)
	if isHistoryDamage(err) {
		return nil, nil
	}
	return block[position%blockRows*ledger.RowSize:][:ledger.RowSize], err
}

// sameRow reports whether two encoded rows are equal except for erasable text.
func sameRow(own, other []byte) bool {
	if len(other) == len(own) && ledger.Erasable(own) {
		own, other = slices.Clone(own), slices.Clone(other)
		ledger.EraseRow(own)
		ledger.EraseRow(other)
	}
	return bytes.Equal(own, other)
}
