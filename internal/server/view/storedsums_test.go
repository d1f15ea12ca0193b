package view

import (
	"crypto/sha256"
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// memorySums is a SumStore whose content tests can count and misplace.
type memorySums map[sumsKey][]byte

type sumsKey struct {
	patterns string
	row      uint64
}

func (m memorySums) Get(patterns string, row uint64) []byte { return m[sumsKey{patterns, row}] }

func (m memorySums) Put(patterns string, row uint64, sums []byte) { m[sumsKey{patterns, row}] = sums }

func TestStoredSumsAreBoundToTheirBlock(t *testing.T) {
	b := newSummedBank(t)
	q := b.firstDays(20)
	b.trial(q)
	q.Patterns = shard.Grouping{"user-*"}
	b.trial(q)
	other := newFeeBank(t, 10)
	other.pay(20, 50)
	other.trial(other.firstDays(20))
	loadFirst := func(raw []byte) *daySums {
		require.NotEmpty(t, raw)
		b.stored.Put("", 0, raw)
		return b.preparedSums().load(b.State.Archive(), ledger.RowRange{To: feeBankBlock}, &q.Span)
	}

	own := b.stored.Get("", 0)
	require.NotNil(t, loadFirst(own))
	require.Nil(t, loadFirst(b.stored.Get("", feeBankBlock)), "of another block")
	require.Nil(t, loadFirst(b.stored.Get("user-*", 0)), "of other patterns")
	require.Nil(t, loadFirst(other.stored.Get("", 0)), "of another history")
	require.Nil(t, loadFirst(append([]byte{sumsFormat + 1}, own[1:]...)), "of another format")
	require.Nil(t, loadFirst(own[:len(own)-1]), "cut short")
}

func TestRestartReadsOnlyBlocksWithoutSums(t *testing.T) {
	b := newSummedBank(t)
	b.sumAll()

	// A restarted warmer adds up only the block whose sums were lost.
	b.warmer = CacheWarmer{}
	delete(b.stored, sumsKey{row: feeBankBlock})
	require.Equal(t, 1, b.sumAll())

	// A report reads the last row of each block, and the rows after the last full block.
	r := b.trial(b.firstDays(20))
	require.Equal(t, 2000, r.fees)
	require.Equal(t, b.blocks()+int(b.State.RowCount()%feeBankBlock), r.rows)
}

// An income statement asks for the pattern *.
func TestOneGroupForAllUsesTheDefaultSums(t *testing.T) {
	b := newSummedBank(t)
	b.sumAll()
	q := b.firstDays(20)
	byDefault := b.trial(q)

	q.Patterns = shard.Grouping{"*"}
	merged := b.trial(q)
	require.Equal(t, 2000, merged.fees)
	require.Equal(t, byDefault.rows, merged.rows)
}

func TestOneGroupForAllHasItsOwnSumsIfThereAreTooManyGroups(t *testing.T) {
	b := &summedBank{feeBank: newFeeBank(t, 1)}
	for i := range 2 * serverapi.MaxGroups {
		b.open(fmt.Sprintf("user:%d", i))
	}
	b.pay(1, 3000)
	b.ScanBudget = int(b.State.RowCount())
	b.sumAll()
	require.Empty(t, b.stored)

	// The first report reads the only block, and the second one only its last row.
	q := b.firstDays(1)
	q.Patterns = shard.Grouping{"*"}
	require.Equal(t, 3000, b.trial(q).fees)
	require.Equal(t, 1, b.trial(q).rows)
}

func TestScansLoadABoundedNumberOfBlocks(t *testing.T) {
	b := newSummedBank(t)
	b.ScanBudget = 16
	b.sumAll()
	require.Greater(t, len(b.stored), 10*b.ScanBudget)

	b.warmer = CacheWarmer{}
	b.rows.read = 0
	b.next().Run(b.State.Archive())
	require.LessOrEqual(t, b.rows.read, b.ScanBudget)
	require.Greater(t, b.trial(b.firstDays(20)).pages, 10)
}

func TestEncodingChangesOnlyWithTheFormat(t *testing.T) {
	b := newSummedBank(t)
	b.sumAll()
	got := fmt.Sprintf("format %d: %.8x", sumsFormat, sha256.Sum256(b.stored.Get("", 0)))
	require.Equal(t, "format 1: 13eae6bfeae93a27", got, "if sums are added up or encoded differently, raise sumsFormat")
}

func TestEncodedSumsKeepEveryField(t *testing.T) {
	// Some cells are late, the offset changes within the block, and one sum needs over 128 bits.
	b := newSummedBank(t)
	startNs := int64(feeBankDay * ledger.DayNs)
	span := &ledger.Span{KnownNs: startNs, Calendar: ledger.Calendar{{Seconds: -3600}, {SinceNs: startNs + 1, Seconds: 60}}}
	sums := readTrialBlock(b.State.Archive(), &groupFinder{names: b.State.Names()}, span, ledger.RowRange{To: feeBankBlock}).daySums
	sums.lines[0].Currency = shard.CurrencyOf("EUR")
	for range 3 {
		sums.cells[0].sum.Add(ledger.Amount{Hi: math.MaxUint64})
	}

	decoded, err := decodeDaySums(sums.appendTo(nil))
	require.NoError(t, err)
	require.Equal(t, sums, decoded)
}

func FuzzDecodeDaySums(f *testing.F) {
	b := newFeeBank(f, 3)
	b.pay(2, 2)
	q := b.firstDays(2)
	f.Add(readTrialBlock(b.State.Archive(), &groupFinder{names: b.State.Names()}, &q.Span, ledger.RowRange{To: q.End}).appendTo(nil))
	f.Fuzz(func(t *testing.T, raw []byte) {
		sums, err := decodeDaySums(raw)
		if err != nil {
			return
		}
		for _, cell := range sums.cells {
			require.Less(t, uint(cell.line), uint(len(sums.lines)))
		}
		again, err := decodeDaySums(sums.appendTo(nil))
		require.NoError(t, err)
		require.Equal(t, sums, again)
	})
}
