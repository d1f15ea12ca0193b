package view

import (
	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// journalScan computes one page of the journal. As with events, one participant reports all parts of
// a payment.
type journalScan struct {
	query *serverapi.ReportQuery
	// The rows before firstOwn date from before the split that created this shard, so the parent
	// reports them.
	firstOwn uint64
	budget   int
	stored   storedSums // those that the CacheWarmer prepares
	lines    []serverapi.JournalLine
}

// page returns the next payments of the period. Any later row can be backdated into the period, so
// the pages continue to the query's end.
func (j *journalScan) page(a *ledger.Archive) (*serverapi.JournalPage, error) {
	q := j.query
	row := max(q.Row, j.firstOwn, a.RowsUntil(q.From.EarliestNs()))
	for left := j.budget; row < q.End && left > 0; {
		first := row - row%j.stored.blockRows
		block := ledger.RowRange{From: first, To: first + j.stored.blockRows}
		if sums := j.completeSums(a, block); sums != nil && !sums.anyDuring(&q.Span) {
			left -= j.stored.cost(sums)
			row = block.To
			continue
		}
		end := min(block.To, row+uint64(left), q.End)
		left -= int(end - row)
		row = j.read(a, ledger.RowRange{From: row, To: end})
		if row < end { // the page is full
			break
		}
	}
	page := &serverapi.JournalPage{Lines: j.lines}
	if row < q.End {
		page.Next = row
		page.NextNs = a.Rows(row, 1)[0].TimeNs
	}
	return page, nil
}

// completeSums returns a block's stored sums, or nil unless they have a cell for each of the block's
// payments in this shard's journal. A split takes the moved accounts out of the parent's sums, but
// leaves their earlier payments in its journal.
func (j *journalScan) completeSums(a *ledger.Archive, block ledger.RowRange) *daySums {
	if block.To > a.Len() || a.SplitSince(block.From) {
		return nil
	}
	return j.stored.load(a, block, &j.query.Span)
}

// read adds the period's payments in some rows to the page, until it is full. It returns the row at
// which to continue.
func (j *journalScan) read(a *ledger.Archive, rows ledger.RowRange) (next uint64) {
	q := j.query
	return a.Payments(rows, func(b *ledger.Booked) bool {
		day := q.DayOf(b)
		if day < q.From || q.After(b, day) || !inOwnJournal(a, b) {
			return true
		}
		if len(j.lines) == max(q.Limit, 1) {
			return false
		}
		j.lines = append(j.lines, journalLine(a, b, day))
		return true
	})
}

// inOwnJournal reports whether a payment that this shard wrote belongs in its journal, and not in
// that of another participant.
func inOwnJournal(a *ledger.Archive, b *ledger.Booked) bool {
	if b.Founding {
		return !b.Parts[0].Amount().IsZero()
	}
	table := a.TableAt(b.Row)
	route, _ := ledger.Route(table, b.Parts)
	return reporter(table, &route) == a.Shard()
}

func journalLine(a *ledger.Archive, b *ledger.Booked, day ledger.Day) serverapi.JournalLine {
	row := &a.Rows(b.Row, 1)[0]
	l := serverapi.JournalLine{Row: b.Row, TimeNs: row.TimeNs}
	if b.Founding {
		l.Parts = partsOf(b.Parts)
	} else {
		l.Payment = paymentAt(a, row, a.OperationOf(row))
	}
	l.CommitNs = b.CommitNs
	l.EffectiveDate = api.DateOf(day)
	return l
}
