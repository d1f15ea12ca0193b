package ledger

import (
	"slices"

	"raftbank/internal/core/shard"
)

// This file finds the operations that an erasure covers. It reads the history, because no index has
// refused operations, the captures of a hold, or the holds for a payee that have ended.

// HoldPlace identifies a hold as its captures name it, on every shard.
type HoldPlace struct {
	Payer shard.Account
	Row   uint64 // that placed it, on the payer's shard
}

// Subjects selects operations, whatever their outcome.
type Subjects struct {
	Accounts map[shard.Account]bool // those that name any of them
	Payments map[TransferID]bool    // their refunds; for the id of a hold, its forced captures
	Holds    map[HoldPlace]bool     // their captures and adjustments
}

// Related is an operation that Subjects selects.
type Related struct {
	ID     TransferID
	Row    uint64
	TimeNs int64
	Payer  shard.Account // of a hold, and otherwise 0
	// HasText says that this shard has a copy of its text that is not erased.
	HasText bool
	// Leads says that it may have refunds or captures which the same Subjects does not select.
	Leads bool
}

// Find appends the selected operations that begin in some encoded rows, the first of which is at a
// position. next is where to continue: at the end of the rows, or at an operation that they cut off.
func (q *Subjects) Find(found []Related, rows []byte, position uint64) (_ []Related, next uint64) {
	var op Operation
	var head RowHead
	for ; len(rows) > 0; rows, position = rows[len(op)*RowSize:], position+uint64(len(op)) {
		op = SkimOperation(op[:0], rows, &head)
		if rows[99]&rowLater != 0 || head.Kind != RowIntra && head.Kind != RowPrepare && head.Kind != RowHold && head.Kind != RowAdjust {
			continue // only those are the first rows of an operation on a shard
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
		found = append(found, r)
	}
	return found, position
}

func (q *Subjects) selects(op Operation) (selected, leads bool) {
	parts := op.Parts()
	payment, refund := op.RefundOf()
	if refund && q.Payments[payment] {
		return true, false
	}
	if link, ok := op.HoldLink(); ok && q.Payments[link.Hold] {
		return true, true
	}
	if op.AdjustsHold() && q.Holds[HoldPlace{op[0].Debit(), op[0].data() - 1}] {
		return true, false
	}
	for i := range parts {
		if p := &parts[i]; p.kind() == KindCapture && q.Holds[HoldPlace{p.Debit(), p.data() - 1}] {
			return true, true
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
