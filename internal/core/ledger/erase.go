package ledger

import "raftbank/internal/support/codec"

// EraseText returns the change that blanks what an operation has as text, for good. Its money and its id stay. Each shard that takes part has the text.
func EraseText(id TransferID) Change { return append([]byte{byte(ChangeErase)}, id[:]...) }

// erase blanks the text of an operation. A row says so: whoever takes over rows that are older blanks it too.
func (s *State) erase(r *codec.Reader) Result {
	var id TransferID
	r.Fill(id[:])
	if r.End() != nil {
		return Result{Code: ResultNoEffect, Reason: ReasonBadID}
	}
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

// eraseText writes the row of an erasure. The rest happens at the end of the entry, for all of them together.
func (s *State) eraseText(r Record) {
	s.write(s.newRow(RowErase, Committed, s.audit.epoch), Operation{r}, nil)
	s.erased.rows = append(s.erased.rows, erasedBy(&r)...)
	s.erased.announce(r.ID())
}

func (s *State) endErasing() {
	if len(s.erased.rows) > 0 {
		s.history.EraseText(s.erased.rows)
		s.erased.rows = s.erased.rows[:0]
	}
}

// ErasedBy returns the positions of the text that an encoded row says is erased.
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

// EraseRow blanks the text of an encoded row, and reports whether there was any.
func EraseRow(row []byte) bool {
	for i := range textBytes {
		if row[i] != 0 {
			clear(row[i:textBytes])
			return true
		}
	}
	return false
}
