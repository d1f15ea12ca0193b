package eventloop

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/storage/datadir"
)

// The reports of these tests cover summedBlocks blocks of summedRows rows.
const (
	summedBlocks = 8
	summedRows   = 200
)

func newSummedSite(t *testing.T, servers int) *agedSite {
	s := newAgedSite(t, agedOptions{servers: servers})
	s.scanBudget = summedRows
	// A later payment makes the time of the earlier ones final.
	for _, n := range s.nodes {
		n.aheadNs = 1e9
	}
	s.restartAll()
	s.pay(5)
	return s
}

// turnover returns the debits in a trial balance of the first blocks. A page ends after each block
// whose rows had to be read, so a report from stored sums has one page.
func (s *agedSite) turnover() (debits int64, pages int) {
	s.t.Helper()
	leader := s.leader(1)
	q := serverapi.ReportQuery{End: summedBlocks * summedRows,
		Span: ledger.Span{To: math.MaxUint16, KnownNs: leader.state().FinalBeforeNs() - 1}}
	for ; pages == 0 || q.Row != 0; pages++ {
		request := query.TrialBalance.With(query.ReportArgs{Query: query.Encode(q)}).Message(wire.Header{}, false)
		s.until("the page is read", func() bool { return s.ask(leader, request).Status == wire.StatusOK })
		page, err := view.Decode[serverapi.TrialPage](s.reply.Body)
		require.NoError(s.t, err)
		for _, sum := range page.Sums {
			debits += sum.Debits.Int64()
		}
		q.Row = page.Next
	}
	require.Greater(s.t, debits, int64(siteAccounts*siteOpening), "the report has no payments")
	return debits, pages
}

func TestStoredSumsOutliveAnErasureAndARepair(t *testing.T) {
	s := newSummedSite(t, 3)
	want, pages := s.turnover()
	require.Equal(t, summedBlocks, pages)

	// Erase the texts around the end of the first block, and damage the end of the second.
	for payment := range summedRows {
		s.erase(payment)
	}
	s.damageRow(s.leader(1).id, 2*summedRows-1)

	got, pages := s.turnover()
	require.Equal(t, want, got)
	require.Equal(t, 1, pages)
	require.Positive(t, s.leader(1).server.Repairs().Repaired)
}

func TestFailedWriteOfSumsStopsNothing(t *testing.T) {
	// A file is in the place of the directory.
	s := newSummedSite(t, 1)
	n := s.leader(1)
	require.NoError(t, datadir.WriteAtomic(n.fs, "data/sums", nil))
	want, _ := s.turnover()
	paid := len(s.paid)
	s.pay(5)
	require.Greater(t, len(s.paid), paid)
	require.True(t, n.server.sums.failing)

	// Without that file, the next report stores its sums.
	require.NoError(t, n.fs.Remove("data/sums"))
	s.turnover()
	got, pages := s.turnover()
	require.Equal(t, want, got)
	require.Equal(t, 1, pages)
}

func TestNearlyFullDiskTakesNoSums(t *testing.T) {
	s := newSummedSite(t, 1)
	pagesOfSecondReport := func(freeBytes uint64) int {
		s.leader(1).group().SetDisk(freeBytes, 1<<30)
		s.tick(1)
		s.turnover()
		_, pages := s.turnover()
		return pages
	}
	require.Equal(t, summedBlocks, pagesOfSecondReport(1<<20))
	require.Equal(t, 1, pagesOfSecondReport(1<<29))
	require.Equal(t, 1, pagesOfSecondReport(1<<20), "stored sums are still read")
}
