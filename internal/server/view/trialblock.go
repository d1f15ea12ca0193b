package view

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

const (
	// maxBlockCells bounds the memory of a block's sums to about 2 MiB.
	maxBlockCells = 1 << 15
	// sideBatch is how many debits and credits have their groups looked up together.
	sideBatch = 256
)

// trialBlock has the sums of the payments that begin in a range of rows.
type trialBlock struct {
	*daySums
	rows ledger.RowRange
}

// readTrialBlock adds up a range of rows. It ends early at maxBlockCells.
func readTrialBlock(a *ledger.Archive, groups *groupFinder, span *ledger.Span, rows ledger.RowRange) *trialBlock {
	r := sideAdder{days: newDayAdder(span), groups: groups}
	rows.To = a.MergedPayments(rows, func(b *ledger.Booked) bool {
		if len(r.days.cells) >= maxBlockCells {
			return false
		}
		r.addPayment(a, b)
		return true
	})
	r.flush()
	return &trialBlock{daySums: r.days.finish(), rows: rows}
}

// sideAdder adds the sides of payments (their debits and credits) to the lines of a trial balance.
type sideAdder struct {
	days   *dayAdder
	groups *groupFinder
	// These have one element for each side in the batch.
	sides []ledger.Side
	cells []cellKey
}

func (r *sideAdder) addPayment(a *ledger.Archive, b *ledger.Booked) {
	cell := r.days.payment(b)
	r.sides = a.Sides(r.sides, b)
	for i := len(r.cells); i < len(r.sides); i++ {
		r.cells = append(r.cells, cell)
		// A cross-shard transfer without a commit time can be dated differently on each shard. Book
		// the opposite amount as money in transit, which the other shards' entries cancel.
		if b.Untimed {
			side := &r.sides[i]
			cell.line = r.days.line(serverapi.TrialKey{Currency: side.Currency})
			r.days.add(cell, !side.Debit, side.Amount)
		}
	}
	if len(r.sides) >= sideBatch {
		r.flush()
	}
}

func (r *sideAdder) flush() {
	for i, group := range r.groups.find(r.sides) {
		side := &r.sides[i]
		if side.Amount.IsZero() { // founding accounts without money
			continue
		}
		key := serverapi.TrialKey{Currency: side.Currency, Group: group.Key, Asset: group.Asset}
		if group.Key == "" {
			key.Account = side.Account
		}
		cell := r.cells[i]
		cell.line = r.days.line(key)
		r.days.add(cell, side.Debit, side.Amount)
	}
	r.sides = r.sides[:0]
	r.cells = r.cells[:0]
}
