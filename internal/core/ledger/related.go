package ledger

import (
	"iter"
	"slices"

	"raftbank/internal/core/shard"
)

// This file finds the operations that an erasure covers.

// HoldPlace identifies a hold as its captures name it, on every shard.
type HoldPlace struct {
	Payer shard.Account
	Row   uint64 // the row that placed the hold, on the payer's shard
}

// Target is a payment or a hold as another operation names it. One of the fields is set.
type Target struct {
	ID   TransferID // named by a refund or a forced capture
	Hold HoldPlace  // named by any other capture, or by an adjustment
}

// Targets yields what the operation refunds, captures or adjusts.
func (o Operation) Targets() iter.Seq[Target] {
	return func(yield func(Target) bool) {
		for i := range o {
			var target Target
			switch r := &o[i]; {
			case r.kind() == KindText:
				return
			case r.isLink():
				target.ID = r.ID()
			case r.kind() == KindCapture || r.kind() == KindIncrease || r.kind() == KindDecrease:
				target.Hold = HoldPlace{r.Debit(), r.data() - 1}
			default:
				continue
			}
			if !yield(target) {
				return
			}
		}
	}
}

// BeginsOperation reports whether rows of this kind are the first that a shard writes about an
// operation, and therefore have its text.
func (k RowKind) BeginsOperation() bool {
	return k == RowIntra || k == RowPrepare || k == RowHold || k == RowAdjust
}

// Subjects selects operations, whatever their outcome.
type Subjects struct {
	Accounts map[shard.Account]bool // selects the operations that name any of these accounts
	Targets  map[Target]bool        // selects the refunds, captures and adjustments of these
}

// Related is an operation that Subjects selects.
type Related struct {
	ID     TransferID
	Row    uint64
	TimeNs int64
	Payer  shard.Account // of a hold, and otherwise 0
	Hold   TransferID    // the hold that a forced capture names
	// HasText says that this shard has a copy of its text that is not erased.
	HasText bool
	// Leads is set if the operation may have refunds or captures that the same Subjects does not
	// select. The search must then continue with this operation as a Target.
	Leads bool
}

// Find appends the selected operations that begin in rows, which are encoded and start at position.
// next is where to continue: the end of rows, or the start of a last operation that is incomplete
// in them.
func (q *Subjects) Find(found []Related, rows []byte, position uint64) (_ []Related, next uint64) {
	var op Operation
	var head RowHead
	for ; len(rows) > 0; rows, position = rows[len(op)*RowSize:], position+uint64(len(op)) {
		op = SkimOperation(op[:0], rows, &head)
		if rows[99]&rowContinuation != 0 || !head.Kind.BeginsOperation() {
			continue
		}
		if len(rows) == len(op)*RowSize && op[len(op)-1].Linked() {
			break
		}
		selected, leads := q.selects(op)
		if !selected {
			continue
		}
		r := Related{ID: op.ID(), Row: position, TimeNs: head.DateNs, HasText: op.Text() != "", Leads: leads && head.State != Aborted}
		if op.PlacesHold() {
			r.Payer = op[0].Debit()
		}
		if link, ok := op.HoldLink(); ok {
			r.Hold = link.Hold
		}
		found = append(found, r)
	}
	return found, position
}

// FindAt appends the operation that begins at a row, if it is selected.
func (q *Subjects) FindAt(found []Related, a *Archive, row uint64) []Related {
	rows := a.Raw(nil, row, len(a.rows.operationAt(row)))
	found, _ = q.Find(found, rows, row)
	return found
}

func (q *Subjects) selects(op Operation) (selected, leads bool) {
	parts := op.Parts()
	_, refund := op.RefundOf()
	for target := range op.Targets() {
		if q.Targets[target] {
			return true, !refund && !op.AdjustsHold()
		}
	}
	names := func(p Record) bool { return q.Accounts[p.Debit()] || q.Accounts[p.Credit()] }
	switch {
	case len(q.Accounts) == 0 || !slices.ContainsFunc(parts, names):
		return false, false
	case op.PlacesHold(): // a capture always names the payer, but may name another payee
		return true, !q.Accounts[op[0].Debit()]
	}
	// A refund can leave out the parts that name the accounts.
	return true, !refund && slices.ContainsFunc(parts, func(p Record) bool { return !names(p) })
}
