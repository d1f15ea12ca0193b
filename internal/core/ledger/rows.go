package ledger

import (
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// This file writes operations to the history and reads them back.

// newRow returns a row of the current item, to be completed and passed to write. It is valid until
// the next call of newRow, known or readEnd. It may first append a RowActor.
func (s *State) newRow(kind RowKind, state TransferState, epoch uint32) *Row {
	link := s.itemLink()
	r := &s.scratch.row
	*r = Row{ActorLink: link}
	r.Kind = kind
	r.State = state
	r.Epoch = epoch
	r.Index = s.index
	r.Term = s.term
	r.Item = s.item
	r.TimeNs = s.bookNs
	return r
}

// write appends one row for each record of an operation. r has the fields that the rows share, and
// describes the first row afterwards. The rows are linked into the chains of the accounts in
// postings. A final outcome is also added to the id index.
func (s *State) write(r *Row, op Operation, postings []posting) {
	first := s.history.Len()
	prev := r.Prev
	about := r.Account
	commitNs := r.CommitNs
	for i := range op {
		r.Position = first + uint64(i)
		r.Record = op[i]
		r.Continuation = i > 0
		r.Account = about
		if len(op) > 1 && !op[i].Touches(about) {
			r.Account = 0 // another row explains the refusal
		}
		if prev != 0 {
			r.Prev = prev + uint64(i)
		}
		if op[i].kind() == KindText {
			r.CommitNs = 0 // a record of text has no spare bytes for it
		}
		r.PrevOf = [2]uint64{}
		for ; len(postings) > 0 && int(postings[0].part) == i; postings = postings[1:] {
			a := s.accounts.Edit(postings[0].slot)
			r.PrevOf[postings[0].side], a.LastRow = a.LastRow, r.Position+1
		}
		r.RefundKey = op[i].IsRefundLink() && s.indexRefund(r, op)
		position := s.history.Append(r)
		invariant.Check(position == r.Position, "history appends at its end")
	}
	if len(op) > 1 {
		r.Position = first
		r.Record = op[0]
		r.Continuation = false
		r.Prev = prev
		r.Account = about
		r.RefundKey = false
		r.CommitNs = commitNs
	}
	if r.Outcome() {
		s.ids.Put(op.ID(), first)
	}
}

// result returns the Result that a row records, both for the first request and for every retry.
func (r *Row) result() Result {
	return Result{
		Code: ResultState, State: r.State, Reason: r.Reason,
		Account: r.Account, Available: r.available(),
		Epoch: r.Epoch, Index: r.Index, Row: r.Position, ActorLink: r.ActorLink,
		DateNs: r.DateNs(), Timed: r.certifiesTime(),
	}
}

// Outcome reports whether the row records the final outcome of an id. For a hold, that is its end.
func (r *Row) Outcome() bool {
	switch r.Kind {
	case RowGenesis, RowHold, RowHoldLowered, RowOpen, RowSet, RowErase, RowExtend, RowResize, RowSplit, RowHandover, RowMoved, RowName, RowAncestor, RowChart, RowActor, RowRevoke:
		return false
	case RowIntra, RowPrepare, RowCommit, RowAbort, RowTombstone, RowHoldEnd, RowAdjust:
	}
	return r.State != Prepared && r.State != None && !r.Continuation
}

// changesSums reports whether the row is in the chains of its accounts, which have every row that
// opened them or changed their sums.
func (r *Row) changesSums() bool {
	switch r.Kind {
	case RowIntra:
		return r.State == Committed
	case RowPrepare:
		return r.State == Prepared
	case RowCommit, RowAbort, RowHold, RowAdjust, RowHoldLowered, RowHoldEnd, RowOpen, RowMoved:
		return true
	case RowGenesis, RowTombstone, RowSet, RowErase, RowExtend, RowResize, RowSplit, RowHandover, RowName, RowAncestor, RowChart, RowActor, RowRevoke:
	}
	return false
}

// find returns the position of an id's newest row: its vote while it is prepared, else its outcome.
func (s *State) find(id TransferID) (uint64, bool) {
	if position, ok := s.prepared.find(id); ok {
		return position, true
	}
	if at := s.holds.find(id); at != 0 {
		return s.holds.get(at).Row, true
	}
	return s.ids.Get(id)
}

// readOutcome reads the row at a position from find. For the end of a hold it reads the row that
// placed the hold, because a retry with that id asks whether it was placed.
func (s *State) readOutcome(position uint64, r *Row) {
	s.history.Read(position, r)
	if r.Kind == RowHoldEnd {
		s.history.Read(r.Prev-1, r)
	}
}

// known returns the newest row of an id. The row is valid for as long as one from newRow.
func (s *State) known(id TransferID) (*Row, bool) {
	position, ok := s.find(id)
	if !ok {
		return nil, false
	}
	row := &s.scratch.row
	s.readOutcome(position, row)
	invariant.Check(row.Record.ID() == id, "the index points at the row of another transfer")
	return row, true
}

// answerContent answers an operation whose id is taken: with the recorded outcome if the content is
// the same, otherwise with a conflict. digest is nil for an operation of one shard.
func (s *State) answerContent(row *Row, op Operation, digest *Digest) Result {
	if row.Kind != RowTombstone && !row.Record.Linked() && !row.Record.all() && !row.Record.upTo() {
		return s.answerRow(row, len(op) == 1 && row.Record == op[0])
	}
	if digest == nil {
		own := op.Digest()
		digest = &own
	}
	return s.answerRow(row, s.matches(row, digest))
}

// FinalResult returns what applying a valid operation would return, if its id has a final outcome.
// That never changes, so it can be reported without a log entry. digest is as for answerContent.
func (s *State) FinalResult(op Operation, digest *Digest) (res Result, final bool) {
	if op.ChangesHold() { // it has the id of its hold
		return res, false
	}
	row, known := s.known(op.ID())
	if !known || row.State == Prepared {
		return res, false
	}
	return s.answerContent(row, op, digest), true
}

func (s *State) answerRow(row *Row, same bool) Result {
	if same {
		res := row.result()
		res.TimeNs = res.DateNs
		if row.State == Aborted && row.Record.Linked() && res.Account == 0 {
			res.Account, res.Available = s.refusalDetails(row.Position)
		}
		return res
	}
	invariant.Sometimes("ledger: id conflict")
	// The row's state belongs to the other content, so it is not reported.
	return Result{Code: ResultConflict, State: Aborted, Reason: ReasonIDConflict}
}

// refusalDetails returns Account and Available of a refused operation with several records, given
// its first row. They are stored only in the rows of the parts that name that account.
func (s *State) refusalDetails(position uint64) (shard.Account, Amount) {
	var r Row
	for p := position; p < s.history.Len(); p++ {
		s.history.Read(p, &r)
		if p > position && !r.Continuation {
			break
		}
		if r.Account != 0 {
			return r.Account, r.Available
		}
	}
	return 0, Amount{}
}

// matches reports whether a row is about the content with this digest.
func (s *State) matches(r *Row, digest *Digest) bool {
	return r.Wildcard || s.digestOf(r) == *digest || r.Record.isFixedFormOf(digest) || r.Record.grants(r.Requested(), digest)
}

// digestOf returns the digest of the operation that begins at row r.
func (s *State) digestOf(r *Row) Digest {
	switch {
	case r.Kind == RowTombstone || r.Digest != (Digest{}):
		return r.Digest
	case !r.Record.Linked():
		return DigestOf(r.Record)
	}
	return s.operationAt(r.Position).Digest()
}

// usualRecords is the length of a payment with a fee and a reference.
const usualRecords = 4

// operationAt reads the operation whose first row is at a position. The rows of a commit or an abort
// have no text.
func (s *State) operationAt(position uint64) Operation {
	return s.appendOperationAt(make(Operation, 0, usualRecords), position)
}

func (s *State) appendOperationAt(op Operation, position uint64) Operation {
	r := &s.scratch.read
	for p := position; p < s.history.Len(); p++ {
		s.history.Read(p, r)
		if p > position && !r.Continuation {
			break
		}
		op = append(op, r.Record)
	}
	return op
}

// OperationOf returns the operation that a row belongs to.
func (s *State) OperationOf(r *Row) Operation {
	op, _ := s.operationOf(r)
	return op
}

// operationOf reads the operation of a row, and returns which of its parts the row is.
func (s *State) operationOf(r *Row) (op Operation, part int) {
	if !r.Continuation && !r.Record.Linked() {
		return Operation{r.Record}, 0
	}
	first := r.Position
	for later := r.Continuation; later; first-- {
		s.history.Read(first-1, &s.scratch.read)
		later = s.scratch.read.Continuation
	}
	return s.operationAt(first), int(r.Position - first)
}

// TextOf returns the text of the operation that a row belongs to.
func (s *State) TextOf(r *Row) string {
	if r = s.firstRow(r); !r.Record.Linked() {
		return ""
	}
	return s.operationAt(r.Position).Text()
}

// firstRow returns the first row that this shard wrote for the operation of a row. The operation's
// other parts and its text follow it.
func (s *State) firstRow(r *Row) *Row {
	for r.Continuation || r.Kind == RowCommit || r.Kind == RowAbort || r.Kind == RowHoldEnd || r.Kind == RowHoldLowered || r.Kind == RowExtend || r.Kind == RowResize || r.Kind == RowTombstone && r.Prev != 0 {
		before := r.Position - 1
		if !r.Continuation {
			before = r.Prev - 1
		}
		r = &Row{}
		s.history.Read(before, r)
	}
	return r
}
