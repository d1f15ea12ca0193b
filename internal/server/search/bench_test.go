package search

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// newDiskBank returns a bank whose index is on disk and has the default memory.
func newDiskBank(b *testing.B) *testBank {
	bank := newTestBank(b)
	bank.options.FS, bank.options.Dir, bank.options.MemoryBytes = vfs.Default, b.TempDir(), 0
	bank.restart()
	b.Cleanup(func() { bank.index.Close() })
	return bank
}

// customer returns one of 1,000,000 accounts, and shop one of 10,000.
func customer(n int) shard.Account { return shard.InSeries(uint32(1+n%2000), uint64(10+n/2000)) }
func shop(n int) shard.Account     { return shard.InSeries(uint32(1+n%2000), uint64(1+n/2000)) }

// payShop adds the ith payment of a shop workload. Every tenth one is to shop 0 and for a "gift",
// and another tenth is to other shops and for a "ticket".
func payShop(bank *testBank, random *rand.Rand, i int) {
	from, to, item := customer(random.IntN(1_000_000)), shop(1+random.IntN(9999)), ""
	switch random.IntN(10) {
	case 0:
		to, item = shop(0), " gift"
	case 1:
		item = " ticket"
	case 2, 3, 4:
		item = strings.Repeat(fmt.Sprintf(" item%c", 'a'+random.IntN(26)), 2)
	}
	text := fmt.Sprintf(`{"id":"order-k3x9f2a1-%d:1","reference":"Invoice %d%s"}`, i, 10_000_000+i*31, item)
	bank.pay(text, leg{from, to, 100 + random.Uint64N(10_000)}, leg{from, shard.Fees, 2 + random.Uint64N(200)})
}

// BenchmarkIndex measures what one replica spends to index a payment, write it to disk and merge it.
func BenchmarkIndex(b *testing.B) {
	for name, pay := range map[string]func(*testBank, *rand.Rand, int){
		"plain": func(bank *testBank, random *rand.Rand, _ int) {
			bank.pay("", leg{shard.Account(1 + random.IntN(1000)), shard.Account(1001 + random.IntN(1000)), 5})
		},
		"shop": payShop,
	} {
		b.Run(name, func(b *testing.B) {
			bank, random := newDiskBank(b), rand.New(rand.NewPCG(1, 2))
			for i := range b.N {
				pay(bank, random, i)
			}
			b.ReportAllocs()
			b.ResetTimer()
			bank.flush()
			if err := bank.index.db.mergeSpan(b.Context(), bank.history.Len()/spanRows); err != nil {
				b.Fatal(err)
			}
			b.ReportMetric(float64(bank.index.db.pebble.Metrics().Total().TablesSize)/float64(b.N), "disk-B/op")
		})
	}
}

// BenchmarkSearch measures queries among 500,000 payments, of which the newest are in memory.
func BenchmarkSearch(b *testing.B) {
	bank, random := newDiskBank(b), rand.New(rand.NewPCG(1, 2))
	for i := range 500_000 {
		payShop(bank, random, i)
	}
	bank.catchUp()
	a := bank.state.Archive()
	for who, account := range map[string]shard.Account{"bank": 0, "shop": shop(7), "busy shop": shop(0)} {
		var accounts []uint64
		if account != 0 {
			accounts = []uint64{uint64(account)}
		}
		for _, text := range []string{"", "invoice", "ticket", "4711", "10031000", "DE89370400440532013000", "2025550143202555014320"} {
			b.Run(who+"/"+text, func(b *testing.B) {
				for b.Loop() {
					bank.index.Search(a, &serverapi.SearchQuery{Text: text, Series: account.Series(), Accounts: accounts, Limit: 50}, nil, a.Len())
				}
			})
		}
		b.Run(who+"/totals", func(b *testing.B) {
			for b.Loop() {
				bank.index.Totals(a, &serverapi.TotalsQuery{Accounts: accounts, Bounds: []int64{startNs, startNs + 96*quarterNs}})
			}
		})
	}
}
