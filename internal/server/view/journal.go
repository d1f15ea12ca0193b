package view

import (
	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// journalPage returns the next payments of a period. As with events, one participant reports all
// parts of a payment. The rows before firstOwn are skipped: they date from before the split that
// created this shard, so the parent reports them.
func journalPage(a *ledger.Archive, q *serverapi.ReportQuery, firstOwn uint64, budget int) *serverapi.JournalPage {
	page := &serverapi.JournalPage{}
	from := min(max(q.Row, firstOwn, a.RowsUntil(q.From.EarliestNs())), q.End)
	next := a.Payments(ledger.RowRange{From: from, To: min(from+uint64(budget), q.End)}, func(b *ledger.Booked) bool {
		day := q.DayOf(b)
		if day < q.From || q.After(b, day) || !inOwnJournal(a, b) {
			return true
		}
		if len(page.Lines) == max(q.Limit, 1) {
			return false
		}
		page.Lines = append(page.Lines, journalLine(a, b, day))
		return true
	})
	if next < q.End {
		page.Next, page.NextNs = next, a.Rows(next, 1)[0].TimeNs
	}
	return page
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
