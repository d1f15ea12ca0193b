package ledger

import "raftbank/internal/support/codec"

// EraseText returns the change that permanently blanks an operation's text. The operation's amounts
// and id stay. Every participant has a copy of the text, and needs the change.
func EraseText(id TransferID) Change { return append([]byte{byte(ChangeErase)}, id[:]...) }

// erase applies a ChangeErase. It writes a RowErase with the position and the number of the text's
// rows, so that a reader that has already copied those rows, such as a backup, can blank them too.
func (s *State) erase(r *codec.Reader) Result {
	var id TransferID
	r.Fill(id[:])
	if r.End() != nil {
		return Result{Code: ResultNoEffect, Reason: ReasonBadID}
	}
	s.erased.last = s.index
	known, ok := s.known(id)
	if !ok {
		return Result{Code: ResultNoEffect}
	}
	first, text := s.firstRow(known).Position, Transfer{ID: id}
	for i, r := range s.operationAt(first) {
		if r.kind() == KindText {
			text.UserData, text.Amount.Lo = first+uint64(i), text.Amount.Lo+1
		}
	}
	if text.Amount.Lo > 0 {
		text.UserData -= text.Amount.Lo - 1
		s.eraseText(text.Record())
	}
	return Result{Code: ResultChanged, Index: s.index}
}

// eraseText writes a RowErase. endErasing blanks the text at the end of the entry, for all of the
// entry's erasures together.
func (s *State) eraseText(r Record) {
	s.write(s.newRow(RowErase, Committed, s.audit.epoch), Operation{r}, nil)
	s.erased.rows = append(s.erased.rows, erasedBy(&r)...)
	s.erased.last = s.index
	s.erased.announce(r)
}

func (s *State) endErasing() {
	if len(s.erased.rows) > 0 {
		s.history.EraseText(s.erased.rows)
		s.erased.rows = s.erased.rows[:0]
	}
}

// ErasedBy returns the positions of the rows that an encoded RowErase erases, or nil for any other
// row.
func ErasedBy(row []byte) []uint64 {
	if RowKind(row[96]) != RowErase {
		return nil
	}
	return erasedBy((*Record)(row))
}

func erasedBy(r *Record) (positions []uint64) {
	for i := range min(r.amount().Lo, maxTextRecords) {
		positions = append(positions, r.data()+i)
	}
	return positions
}

// EraseRow blanks an encoded row of text, and reports whether that changed the row.
func EraseRow(row []byte) bool {
	for i := range textBytes {
		if row[i] != 0 {
			clear(row[i:textBytes])
			return true
		}
	}
	return false
}
