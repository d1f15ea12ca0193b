package view

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

const (
	// maxBlockCells bounds the memory of a block's sums to about 2 MiB.
	maxBlockCells = 1 << 15
	// sideBatch is how many sides have their names looked up together.
	sideBatch = 256
)

// trialBlock has the sums of the payments that begin in a range of rows.
type trialBlock struct {
	*daySums
	end        uint64 // the row after the range
	background bool   // a SumJob has made it
}

// readTrialBlock adds up a range of rows. It ends early at maxBlockCells.
func readTrialBlock(a *ledger.Archive, names *ledger.Names, q *serverapi.ReportQuery, rows ledger.RowRange) *trialBlock {
	r := sideAdder{days: newDayAdder(&q.Span), names: names, patterns: q.Patterns}
	end := a.MergedPayments(rows, func(b *ledger.Booked) bool {
		if len(r.days.cells) >= maxBlockCells {
			return false
		}
		r.addPayment(a, b)
		return true
	})
	r.flush()
	return &trialBlock{daySums: r.days.finish(), end: end}
}

// sideAdder puts the sides of payments on their lines. It works in batches, because the names of a
// large bank are not in the processor's cache.
type sideAdder struct {
	days     *dayAdder
	names    *ledger.Names
	patterns shard.Grouping
	// These have one element for each side in the batch.
	sides    []ledger.Side
	cells    []cellKey
	accounts []shard.Account
	found    []string
	// loaded keeps the compiler from removing the loads of warm.
	loaded byte
}

func (r *sideAdder) addPayment(a *ledger.Archive, b *ledger.Booked) {
	cell := r.days.payment(b)
	r.sides = a.Sides(r.sides, b)
	for _, side := range r.sides[len(r.cells):] {
		r.cells = append(r.cells, cell)
		r.accounts = append(r.accounts, side.Account)
		if b.Untimed { // the other shards' sides cancel this once they count the transfer
			cell.line = r.days.line(serverapi.TrialKey{Currency: side.Currency})
			r.days.add(cell, !side.Debit, side.Amount)
		}
	}
	if len(r.sides) >= sideBatch {
		r.flush()
	}
}

// warm prefetches the text of the names, in a loop that is short enough for the cache misses to
// overlap.
func (r *sideAdder) warm() {
	for _, name := range r.found {
		if name != "" {
			r.loaded += name[0] + name[len(name)-1]
		}
	}
}

func (r *sideAdder) flush() {
	r.found = r.names.Append(r.found[:0], r.accounts)
	r.warm()
	for i, side := range r.sides {
		key := serverapi.TrialKey{Currency: side.Currency}
		switch {
		case side.Amount.IsZero(): // founding accounts without money
			continue
		case side.Account.OfBank():
			key.Account = side.Account
		default:
			key.Group = r.patterns.Key(r.found[i])
		}
		r.cells[i].line = r.days.line(key)
		r.days.add(r.cells[i], side.Debit, side.Amount)
	}
	r.sides = r.sides[:0]
	r.cells = r.cells[:0]
	r.accounts = r.accounts[:0]
}
