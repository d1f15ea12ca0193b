package view

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// summedBank is a feeBank with a CacheWarmer.
type summedBank struct {
	*feeBank
	warmer   CacheWarmer
	calendar ledger.Calendar
}

func newSummedBank(t *testing.T) *summedBank {
	b := &summedBank{feeBank: newFeeBank(t, 10)}
	b.pay(20, 100)
	return b
}

func (b *summedBank) next() *SumJob {
	return b.warmer.Next(&b.View, func(string, *ledger.RecordedOffsets, int64) ledger.Calendar { return b.calendar })
}

// sumAll runs jobs until there is none, and returns how many of them have read a whole block.
func (b *summedBank) sumAll() (blocks int) {
	for j := b.next(); j != nil; j = b.next() {
		b.rows.read = 0
		j.Run(b.State.Archive())
		b.warmer.Done(j)
		blocks += min(b.rows.read/feeBankBlock, 1)
	}
	return blocks
}

func (b *summedBank) wantSummed(when string, want int) {
	b.t.Helper()
	require.Equal(b.t, want, b.sumAll(), "blocks read %s", when)
}

func (b *summedBank) blocks() int { return int(b.State.RowCount() / feeBankBlock) }

func TestWarmerFollowsTheCalendar(t *testing.T) {
	b := newSummedBank(t)
	for _, c := range []struct {
		seconds int32
		fees    int
	}{{0, 500}, {-3600, 600}} {
		b.calendar = ledger.Calendar{{Seconds: c.seconds}}
		b.warmer.zone.name = "the previous zone"
		b.wantSummed("in a new zone", b.blocks())
		q := b.firstDays(5)
		q.From, q.Calendar = 0, b.calendar
		r := b.trial(q)
		require.Equal(t, c.fees, r.fees, "the first report at offset %d", c.seconds)
		require.Less(t, r.rows, feeBankBlock, "the first report at offset %d", c.seconds)
	}
}

func TestWarmerReadsNoBlockTwice(t *testing.T) {
	b := newSummedBank(t)
	b.trial(b.firstDays(1))
	b.wantSummed("after a report", 0)
	before := b.blocks()
	clear(b.stored)
	b.pay(20, 100)
	b.wantSummed("after the store has dropped its sums", b.blocks()-before)
	b.warmer.zone.offsets++
	b.calendar = ledger.Calendar{{}, {SinceNs: b.nowNs, Seconds: 3600}}
	b.wantSummed("after a close that changes no day", 0)
}

func TestWarmerSkipsADamagedBlock(t *testing.T) {
	b := newSummedBank(t)
	j, a := b.next(), b.State.Archive()
	a.OnPause = func() { panic("damaged") }
	func() {
		defer func() { _ = recover() }()
		j.Run(a)
	}()
	b.warmer.Done(j)
	b.wantSummed("after the damage", b.blocks()-1)
	require.Equal(t, 2000, b.trial(b.firstDays(20)).fees, "after the repair")
}

func TestWarmerStopsIfReportsNeedPatterns(t *testing.T) {
	b := newSummedBank(t)
	for i := range 2 * serverapi.MaxGroups {
		b.open(fmt.Sprintf("user:%d", i))
	}
	b.pay(1, 12_000)
	b.ScanBudget = int(b.State.RowCount() / 2)
	b.wantSummed("with a group for each customer", 1)
	require.Empty(t, b.stored)
}

func TestWarmerReadsNoRowsNewerThanItsNames(t *testing.T) {
	b := newSummedBank(t)
	b.trial(b.firstDays(1))
	blocks := b.blocks()
	j := b.next()
	b.open("late:wallet")
	b.customers[0] = b.customers[len(b.customers)-1]
	b.pay(1, feeBankBlock)
	j.Run(b.State.Archive())
	b.warmer.Done(j)
	require.Len(t, b.stored, blocks, "a newer block would count the new account as numbered")
}

func TestWarmerFollowsTheChartsGroups(t *testing.T) {
	b := newSummedBank(t)
	b.sumAll()
	group := ledger.ChartEntry{Kind: ledger.ChartGroup, Text: "user-*", Type: ledger.TypeAsset}
	b.apply(ledger.Command{Kind: ledger.CmdChange, Changes: []ledger.Change{group.Change(0)}})
	b.wantSummed("with a new group", b.blocks())

	// A report with the present groups and an income statement read no block.
	present, income, closed := b.firstDays(20), b.firstDays(20), b.firstDays(20)
	present.ChartGroups = b.State.Groups()
	income.Patterns = shard.Grouping{allNames}
	require.Less(t, b.trial(present).rows, feeBankBlock+b.blocks())
	require.Less(t, b.trial(income).rows, feeBankBlock+b.blocks())

	// A period that was closed without the group gets sums of its own, which do not replace those.
	require.Greater(t, b.trial(closed).rows, feeBankBlock*b.blocks())
	require.Less(t, b.trial(closed).rows, feeBankBlock+b.blocks())
	require.Less(t, b.trial(present).rows, feeBankBlock+b.blocks())

	sums := b.preparedSums().load(b.State.Archive(), ledger.RowRange{To: feeBankBlock}, &present.Span)
	require.Contains(t, sums.lines, serverapi.TrialKey{Group: "user-*", Asset: true})

	group.Type = ledger.TypeLiability
	b.apply(ledger.Command{Kind: ledger.CmdChange, Changes: []ledger.Change{group.Change(1)}})
	b.wantSummed("after a change of the group's type", b.blocks())
}
