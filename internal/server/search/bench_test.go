package search

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/api"
	"raftbank/internal/core/shard"
)

// BenchmarkIndex measures what one replica spends to index a payment and write it to disk.
func BenchmarkIndex(b *testing.B) {
	customer := func(i int) shard.Account { return shard.InSeries(uint32(1+i*7919%2000), uint64(1+i%5)) }
	for name, pay := range map[string]func(bank *testBank, i int){
		"plain": func(bank *testBank, i int) {
			bank.pay("", leg{shard.Account(1 + i%1000), shard.Account(1001 + i*7%1000), 5})
		},
		"shop": func(bank *testBank, i int) {
			text := fmt.Sprintf(`{"id":"order-k3x9f2a1-%d:1","reference":"Invoice %d"}`, i, 10_000_000+i*31)
			bank.pay(text, leg{customer(i), shard.InSeries(uint32(1+i%100), 9), 500}, leg{customer(i), shard.Fees, 10})
		},
	} {
		b.Run(name, func(b *testing.B) {
			bank := newTestBank(b)
			bank.options.FS, bank.options.Dir, bank.options.MemoryBytes = vfs.Default, b.TempDir(), 0
			bank.restart()
			defer bank.index.Close()
			for i := range b.N {
				pay(bank, i)
			}
			b.ReportAllocs()
			b.ResetTimer()
			bank.flush()
		})
	}
}

// BenchmarkSearch measures searches among 300,000 payments, of which the newest are in memory.
func BenchmarkSearch(b *testing.B) {
	bank := newTestBank(b)
	bank.options.FS, bank.options.Dir, bank.options.MemoryBytes = vfs.Default, b.TempDir(), 0
	bank.restart()
	defer bank.index.Close()
	for i := range 300_000 {
		bank.pay(fmt.Sprintf(`{"id":"order-k3x9f2a1-%d:1","reference":"Invoice %d"}`, i, 10_000_000+i*31), leg{mia, noah, 500})
	}
	bank.catchUp()
	for _, text := range []string{"invoice", "4711", "10031000", "DE89370400440532013000", "2025550143202555014320"} {
		b.Run(text, func(b *testing.B) {
			for a := bank.state.Archive(); b.Loop(); {
				bank.index.Search(a, &api.SearchQuery{Text: text, Limit: 50}, nil, a.Len())
			}
		})
	}
}
