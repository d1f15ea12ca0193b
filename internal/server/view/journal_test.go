package view

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// journalReading is the lines of a whole journal, and the work that it took.
type journalReading struct {
	lines       []serverapi.JournalLine
	rows, pages int
}

func (b *feeBank) journal(q serverapi.ReportQuery) (r journalReading) {
	b.rows.read = 0
	q.Limit = serverapi.MaxReportLines
	for ; r.pages == 0 || q.Row != 0; r.pages++ {
		var page serverapi.JournalPage
		b.mustScan(*query.Journal.With(query.ReportArgs{Query: query.Encode(q)}).Message(wire.Header{}, false), &page)
		r.lines = append(r.lines, page.Lines...)
		q.Row = page.Next
	}
	r.rows = b.rows.read
	return r
}

func TestJournalOfAnOldDaySkipsLaterBlocks(t *testing.T) {
	b := newSummedBank(t)
	b.sumAll()
	early := b.journal(b.firstDays(1))
	require.Len(t, early.lines, 100)

	// The history grows by dozens of blocks, and the journal's reads by less than one.
	b.pay(60, 100)
	b.sumAll()
	late := b.journal(b.firstDays(1))
	require.Equal(t, early.lines, late.lines)
	require.Less(t, late.rows, early.rows+feeBankBlock)
}

func TestJournalFindsABackdatedPaymentBetweenSkippedBlocks(t *testing.T) {
	b := newSummedBank(t)
	row := b.State.RowCount()
	transfer := ledger.Transfer{ID: ledger.TransferID{1}, Debit: b.customers[1], Credit: b.customers[0], Amount: ledger.Units(7)}
	op := ledger.Operation{transfer.Record()}
	op.SetTerms(ledger.Terms{Day: feeBankDay})
	b.apply(ledger.Command{Kind: ledger.CmdTransfer, Records: op})
	b.pay(20, 100)
	b.sumAll()

	lines := b.journal(b.firstDays(1)).lines
	require.Len(t, lines, 101)
	require.Equal(t, row, lines[100].Row)
}

func TestJournalPageSkipsABoundedNumberOfBlocks(t *testing.T) {
	b := newSummedBank(t)
	b.ScanBudget = 16
	b.sumAll()

	// No block has a payment from before the bank's first day.
	q := b.firstDays(0)
	q.From = q.To
	require.GreaterOrEqual(t, b.journal(q).pages, len(b.stored)/b.ScanBudget)
}
