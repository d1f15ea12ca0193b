package search

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// capture writes a forced capture of a hold, and returns its first row.
func (b *testBank) capture(hold ledger.TransferID, outcome ledger.TransferState) uint64 {
	op := b.operation("", leg{mia, books, 1}).WithHoldLink(ledger.HoldLink{Hold: hold}).WithText("dinner")
	return b.write(ledger.Row{Kind: ledger.RowIntra, State: outcome}, op)
}

// related returns the rows that an erasure of a hold finds, and how many requests that takes. A
// request that the index does not answer reads only 1,024 rows.
func (b *testBank) related(hold ledger.TransferID) (rows []uint64, requests int) {
	v := &view.View{State: b.state, Index: b.index, ScanBudget: 1}
	for from := uint64(0); from < b.history.Len(); requests++ {
		scan, _ := v.Related(query.RelatedArgs{Query: query.Encode(serverapi.RelatedQuery{From: from, Payments: []string{hold.String()}})})
		scan.Run(b.state.Archive())
		answer, err := scan.Answer(v)
		require.NoError(b, err)
		page := answer.(*serverapi.RelatedPage)
		for _, r := range page.Found {
			rows = append(rows, r.Row)
		}
		from = page.Next
	}
	return rows, requests
}

func TestErasureReadsOnlyWhatTheIndexLacks(t *testing.T) {
	b := newTestBank(t)
	hold := ledger.TransferID{1}
	var want []uint64
	for range 1100 { // more than a page
		want = append(want, b.capture(hold, ledger.Aborted))
		b.capture(ledger.TransferID{2}, ledger.Committed)
	}
	b.skip(spanRows - 1 - b.history.Len())
	want = append(want, b.capture(hold, ledger.Committed)) // across two spans
	b.flush()
	want = append(want, b.capture(hold, ledger.Committed)) // in memory
	b.catchUp()
	want = append(want, b.capture(hold, ledger.Committed)) // not indexed

	// The erasure finds every capture, even one whose words were swept.
	require.NoError(t, b.index.db.sweepSpan(t.Context(), 0, want[:1]))
	got, requests := b.related(hold)
	require.Equal(t, want, got)
	require.Equal(t, 4, requests)
}

func TestErasureDoesNotTrustADamagedIndex(t *testing.T) {
	b := newTestBank(t)
	hold := ledger.TransferID{1}
	want := []uint64{b.capture(hold, ledger.Committed)}
	b.flush()
	b.flip(".sst", func(int) int { return 5 })
	got, _ := b.related(hold)
	require.Equal(t, want, got)
}
