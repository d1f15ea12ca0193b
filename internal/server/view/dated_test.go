package view

import (
	"encoding/binary"
	"fmt"
	"math/big"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// payFees makes n final payments of 1 to @fees, and returns their keys.
func (b *feeBank) payFees(n int, daysBack func(b *feeBank, i int) int) (keys []serverapi.LineKey) {
	for i := range n {
		b.payments++
		fee := ledger.Transfer{Debit: b.customers[0], Credit: shard.Fees, Amount: ledger.Units(1)}
		binary.BigEndian.PutUint64(fee.ID[8:], b.payments)
		fee.Terms.Day = ledger.Day(feeBankDay - daysBack(b, i))
		keys = append(keys, serverapi.LineKey{Day: fee.Terms.Day, CommitNs: b.nowNs, Row: b.State.RowCount(), Shard: 1})
		b.apply(ledger.Command{Kind: ledger.CmdTransfer, Records: []ledger.Record{fee.Record()}})
		b.nowNs++
	}
	b.open(fmt.Sprintf("new-%d:wallet", b.payments))
	return keys
}

func inOrder(*feeBank, int) int      { return 0 }
func atRandom(b *feeBank, _ int) int { return b.random.IntN(365) }

// feeStatement reads the statement of @fees as a client does, and compares it with a sorted list.
type feeStatement struct {
	span    ledger.Span
	want    []serverapi.LineKey
	closing int64
}

func (b *feeBank) feeStatement(keys []serverapi.LineKey, from, to ledger.Day) *feeStatement {
	s := &feeStatement{span: ledger.Span{From: from, To: to, KnownNs: b.nowNs - 1}}
	for _, k := range keys {
		if k.Day <= to {
			s.closing++
		}
		if from <= k.Day && k.Day <= to {
			s.want = append(s.want, k)
		}
	}
	slices.SortFunc(s.want, descending)
	return s
}

// checkPage reads up to limit lines from the line with the index first on.
func (s *feeStatement) checkPage(b *feeBank, first, limit int) {
	q := serverapi.ReportQuery{Span: s.span, Limit: limit}
	if first > 0 {
		q.Below = &s.want[first-1]
	}
	var keys []serverapi.LineKey
	var closing, credits big.Int
	for more := true; more; more = q.Row != 0 {
		var page serverapi.DatedPage
		b.mustScan(*query.Dated.With(query.DatedArgs{Account: shard.Fees, Query: query.Encode(q)}).Message(wire.Header{}, false), &page)
		if page.Head != nil {
			closing.SetString(page.Head.Balance, 10)
		}
		closing.Sub(&closing, page.Later)
		credits.Add(&credits, page.Credits)
		for _, l := range page.Lines {
			keys = append(keys, l.Key)
		}
		q.Row = page.Next
	}
	slices.SortFunc(keys, descending)
	got, want := keys[:min(limit, len(keys))], s.want[first:min(first+limit, len(s.want))]
	require.Equal(b.t, want, got, "from line %d", first)
	require.Equal(b.t, s.closing, closing.Int64(), "from line %d", first)
	require.Equal(b.t, len(s.want), int(credits.Int64()), "from line %d", first)
}

// Readers jump back and forth in several statements while payments arrive and the cache overflows.
func TestDatedPagesEqualASortedList(t *testing.T) {
	for _, maxKeys := range []int{1, 40, 150, 0} {
		b := newFeeBank(t, 1)
		b.ScanBudget, b.Statements = 50, &StatementCache{MaxKeys: maxKeys}
		keys := slices.Concat(b.payFees(50, inOrder), b.payFees(100, atRandom))
		statements := []*feeStatement{b.feeStatement(keys, 0, feeBankDay), b.feeStatement(keys, feeBankDay-200, feeBankDay-30)}
		keys = append(keys, b.payFees(30, atRandom)...)
		statements = append(statements, b.feeStatement(keys, 0, feeBankDay))
		for range 120 {
			s := statements[b.random.IntN(len(statements))]
			s.checkPage(b, b.random.IntN(len(s.want)+1), 1+b.random.IntN(6))
			b.payFees(b.random.IntN(2), atRandom)
			held := 0
			for _, r := range b.Statements.runs {
				held += cap(r.keys)
			}
			if maxKeys > 0 {
				require.LessOrEqual(t, held, maxKeys)
			}
		}
	}
}

func TestDatedStatementReadsEachRowAFewTimes(t *testing.T) {
	const limit = 20
	for _, c := range []struct {
		name     string
		daysBack func(*feeBank, int) int
		maxKeys  int
		perLine  int
	}{
		{"in order", inOrder, 0, 3},
		{"in reverse", func(_ *feeBank, i int) int { return i / 10 }, 0, 3},
		{"at random", atRandom, 0, 3},
		{"in order, twice the cache", inOrder, 1000, 4},
		{"at random, twice the cache", atRandom, 1000, 5},
	} {
		for _, lines := range []int{200, 2000} {
			b := newFeeBank(t, 1)
			b.Statements = &StatementCache{MaxKeys: c.maxKeys}
			s := b.feeStatement(b.payFees(lines, c.daysBack), 0, feeBankDay)
			b.rows.read = 0
			for first := 0; first < lines; first += limit {
				s.checkPage(b, first, limit)
				b.payFees(1, atRandom)
			}

			// The reads grow linearly with the lines, and leave about one cached run per block.
			runs := len(b.Statements.runs)
			require.LessOrEqual(t, b.rows.read, c.perLine*lines, c.name)
			require.LessOrEqual(t, runs, 2+lines/feeBankBlock, c.name)
		}
	}
}

func TestStatementCacheEvictsTheLeastRecentlyUsed(t *testing.T) {
	var c StatementCache
	active, idle := statementID{1}, statementID{2}
	c.add(cachedRun{datedRun: &datedRun{start: 1}, statement: active})
	for row := range uint64(maxCachedRuns) {
		c.use(active, nil)
		c.add(cachedRun{datedRun: &datedRun{start: 1 + row}, statement: idle})
	}
	require.Len(t, c.runs, maxCachedRuns)
	require.GreaterOrEqual(t, c.index(active, 1), 0, "the active statement was evicted")
	require.Negative(t, c.index(idle, 1), "the oldest run was kept")
}

// The rows read for a period statement or a journal must grow linearly with its length. Their
// cursors point at a row, so they need no cache for that.
func TestPeriodAndJournalAreLinear(t *testing.T) {
	reads := func(lines int) (period, journal int) {
		b := newFeeBank(t, 1)
		b.ScanBudget = 32
		b.payFees(lines, atRandom)
		b.rows.read = 0
		args := query.PeriodArgs{Account: shard.Fees, Limit: 20, Period: query.Interval{ToNs: b.nowNs}}
		for more := true; more; more = args.Cursor != "" {
			var page serverapi.Period
			b.mustScan(*query.Period.With(args).Message(wire.Header{}, false), &page)
			args.Cursor = page.Next
		}
		period = b.rows.read
		q := serverapi.ReportQuery{To: feeBankDay, KnownNs: b.nowNs - 1, End: b.State.RowCount(), Limit: 20}
		for more := true; more; more = q.Row != 0 {
			var page serverapi.JournalPage
			b.mustScan(*query.Journal.With(query.ReportArgs{Query: query.Encode(q)}).Message(wire.Header{}, false), &page)
			q.Row = page.Next
		}
		return period, b.rows.read - period
	}

	// Ten times the lines take at most twelve times the reads.
	period, journal := reads(400)
	longPeriod, longJournal := reads(4000)
	require.LessOrEqual(t, longPeriod, 12*period)
	require.LessOrEqual(t, longJournal, 12*journal)
}
