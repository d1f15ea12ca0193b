package view

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

const (
	// maxBlockCells bounds the memory of a block's sums to about 2 MiB.
	maxBlockCells = 1 << 15
	// sideBatch is how many debits and credits have their account names looked up together.
	sideBatch = 256
)

// trialBlock has the sums of the payments that begin in a range of rows.
type trialBlock struct {
	*daySums
	end        uint64 // the row after the range
	background bool   // computed by a SumJob, not by a query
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

// sideAdder adds the sides of payments (their debits and credits) to the lines of a trial balance.
// It looks up account names in batches, because in a large bank each lookup misses the CPU cache.
type sideAdder struct {
	days     *dayAdder
	names    *ledger.Names
	patterns shard.Grouping
	// These have one element for each side in the batch.
	sides    []ledger.Side
	cells    []cellKey
	accounts []shard.Account
	found    []string
	// loaded keeps the compiler from optimizing away the memory reads in warm.
	loaded byte
}

func (r *sideAdder) addPayment(a *ledger.Archive, b *ledger.Booked) {
	cell := r.days.payment(b)
	r.sides = a.Sides(r.sides, b)
	for _, side := range r.sides[len(r.cells):] {
		r.cells = append(r.cells, cell)
		r.accounts = append(r.accounts, side.Account)
		// A cross-shard transfer without a commit time can be dated differently on each shard. Book
		// the opposite amount as money in transit, which the other shards' entries cancel.
		if b.Untimed {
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
