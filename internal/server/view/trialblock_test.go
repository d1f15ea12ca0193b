package view

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Each row differs from a plain transfer in at most one way, so runs end for every possible reason.
func TestMergedTransfersHaveTheSameSums(t *testing.T) {
	b := newFeeBank(t, 1)
	euro, _ := shard.ParseCurrency("EUR")
	for range 5000 {
		transfer := ledger.Transfer{Debit: 1, Credit: 2, Amount: ledger.Units(b.random.Uint64())}
		row := ledger.Row{Kind: ledger.RowIntra, State: ledger.Committed, TimeNs: b.nowNs}
		var terms ledger.Terms
		parts := 1
		switch b.random.IntN(40) {
		case 0:
			transfer.Debit = shard.World
		case 1:
			transfer.Credit = b.customers[0]
		case 2:
			transfer.Currency = euro
		case 3:
			transfer.Amount.Hi = 1
		case 4:
			row.State = ledger.Aborted
		case 5:
			b.nowNs += ledger.DayNs
		case 6:
			terms.Day = feeBankDay - 1
		case 7:
			parts = 2
		}
		op := ledger.Operation{transfer.Record()}
		op.SetTerms(terms)
		for i := range parts {
			row.Record, row.Continuation = op[0], i > 0
			b.rows.Append(&row)
		}
	}

	// For each range of rows, adding up the payments one by one gives the sums of readTrialBlock.
	q, a := b.firstDays(1), b.State.Archive()
	for _, rows := range []ledger.RowRange{{To: a.Len()}, {From: 100, To: 1500}, {From: 1500, To: 1503}} {
		single := sideAdder{days: newDayAdder(&q.Span), groups: &groupFinder{names: b.State.Names()}}
		a.Payments(rows, func(p *ledger.Booked) bool {
			single.addPayment(a, p)
			return true
		})
		single.flush()
		got := readTrialBlock(a, single.groups, &q.Span, rows)
		require.Equal(t, single.days.finish(), got.daySums, "rows %v have other sums if they are merged", rows)
	}
}

// BenchmarkTrialBlock measures what every server spends to add up a block, without reading it from disk.
// After the first pass, the groups of its accounts are cached.
func BenchmarkTrialBlock(t *testing.B) {
	t.Run("plain", func(t *testing.B) {
		b := newFeeBank(t, 0)
		for i := range shard.Account(defaultScanBudget + 1) {
			transfer := ledger.Transfer{Debit: 2 - i%2, Credit: 1 + i%2, Amount: ledger.Units(5)}
			if i == 0 {
				transfer.Debit = shard.World
			}
			binary.BigEndian.PutUint64(transfer.ID[8:], uint64(i+1))
			b.apply(ledger.Command{Kind: ledger.CmdTransfer, Records: ledger.Operation{transfer.Record()}})
		}
		benchmarkLastRows(t, b)
	})
	t.Run("shop", func(t *testing.B) {
		b := newFeeBank(t, 1_000_000)
		b.pay(1, defaultScanBudget/3)
		benchmarkLastRows(t, b)
	})
}

func benchmarkLastRows(t *testing.B, b *feeBank) {
	q := b.firstDays(1)
	rows := ledger.RowRange{From: q.End - defaultScanBudget, To: q.End}
	groups := &groupFinder{names: b.State.Names(), cache: new(groupCache)}
	t.ReportAllocs()
	for t.Loop() {
		block := readTrialBlock(b.State.Archive(), groups, &q.Span, rows)
		if len(block.cells) == 0 {
			t.Fatal("the rows have no committed payment")
		}
	}
	t.ReportMetric(float64(t.Elapsed())/float64(t.N)/defaultScanBudget, "ns/row")
}
