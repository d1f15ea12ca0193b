package search

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

func TestTotals(t *testing.T) {
	b, day := newTestBank(t), int64(24*time.Hour)
	b.pay("", leg{shard.World, mia, 5000})
	order := b.operation("", leg{mia, books, 1000}, leg{books, noah, 100}, leg{books, shard.Fees, 20})
	b.write(ledger.Row{Kind: ledger.RowIntra, State: ledger.Committed}, order)
	b.pay("", leg{books, shard.World, 300})
	b.pay("", leg{mia, shard.Exchange, 70})
	b.pay("", leg{shard.Fees, shard.World, 9})
	b.vote("", leg{mia, hotel, 77}) // never committed
	_, commitOutgoing := b.vote("", leg{mia, hotel, 40})

	// The other shard counts this payment in the bank's totals.
	_, commitIncoming := b.vote("", leg{hotel, books, 7})

	// On the next day, one vote commits with the first day's date, and the order is partly
	// refunded.
	b.nowNs = startNs + day
	commitOutgoing(startNs + day - 1)
	commitIncoming(startNs + day)
	refund, _ := ledger.NewRefund(ledger.TransferID{1}, order, []ledger.Amount{ledger.Units(250), {}, ledger.Units(5)})
	b.write(ledger.Row{Kind: ledger.RowIntra, State: ledger.Committed}, refund)

	// check compares both days' totals, of some accounts or of the whole bank.
	check := func(accounts []uint64, want ...serverapi.PeriodTotal) {
		t.Helper()
		b.catchUp()
		got := b.index.Totals(b.state.Archive(), &serverapi.TotalsQuery{Bounds: []int64{startNs, startNs + day, startNs + 2*day}, Accounts: accounts})
		require.False(t, got.Behind, "accounts %v", accounts)
		require.Equal(t, want, got.Totals, "accounts %v", accounts)
	}
	for range 2 { // in memory, and then on disk
		check(nil,
			serverapi.PeriodTotal{Currency: "EUR", Payments: 2, Paid: "1040", Refunded: "0", Fees: "20", TopUps: "5000", Payouts: "300"},
			serverapi.PeriodTotal{Period: 1, Currency: "EUR", Refunds: 1, Paid: "0", Refunded: "250", Fees: "-5", TopUps: "0", Payouts: "0"})
		check([]uint64{uint64(books)},
			serverapi.PeriodTotal{Currency: "EUR", Payments: 1, Paid: "900", Refunded: "0", Fees: "20", TopUps: "0", Payouts: "300"},
			serverapi.PeriodTotal{Period: 1, Currency: "EUR", Payments: 1, Refunds: 1, Paid: "7", Refunded: "250", Fees: "-5", TopUps: "0", Payouts: "0"})
		b.flush()
		b.restart()
	}
}

// TestTalliesKeepTheirSums adds tallies of every shape, for so few keys that the logs are merged often.
func TestTalliesKeepTheirSums(t *testing.T) {
	random, logs := rand.New(rand.NewPCG(1, 2)), newTallies()
	sometimes := func() uint64 { return random.Uint64() >> random.IntN(64) * uint64(random.IntN(4)/3) }
	addTo := func(sums map[tallyKey]tally) func(tallyKey, *tally) {
		return func(key tallyKey, share *tally) {
			sum := sums[key]
			sum.add(share)
			sums[key] = sum
		}
	}
	got, want := map[tallyKey]tally{}, map[tallyKey]tally{}
	for range 5000 {
		key := tallyKey{
			oneOf(random, []shard.Account{0, mia, books, shard.InSeries(shard.Series, 1<<39)}),
			uint32(random.IntN(2)),
			tallyScope{random.Uint32N(3) << 20, oneOf(random, []shard.Currency{0, eur}), shard.ID(random.IntN(2))},
		}
		share := tally{payments: sometimes(), refunds: sometimes()}
		for i := range share.sums {
			share.sums[i] = ledger.Amount{Lo: sometimes(), Hi: sometimes()}
		}
		logs.add(key, &share)
		addTo(want)(key, &share)
	}

	// The logs have the same sums as a plain map, in a tenth of the entries.
	entries := 0
	for series, log := range logs.series {
		decodeTallies(uint32(series), log.data, func(key tallyKey, share *tally) {
			addTo(got)(key, share)
			entries++
		})
	}
	require.Equal(t, want, got)
	require.LessOrEqual(t, entries, 500)
}
