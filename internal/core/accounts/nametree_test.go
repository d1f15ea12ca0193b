package accounts

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"runtime/metrics"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// TestNamesAgreeWithAMap opens accounts in random order, before and after a split that empties the
// first leaves and thins out the others.
func TestNamesAgreeWithAMap(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	table, numbers := tableOfSize(10), map[string]shard.Account{}
	var opened []string
	draw := func() string { return fmt.Sprint(rng.IntN(20_000)) }
	open := func(n int) {
		for range n {
			name := draw()
			found := table.FindName(name) != NoSlot
			require.Equal(t, numbers[name] != 0, found, "whether %q is found", name)
			if found {
				continue
			}
			opened = append(opened, name)
			numbers[name] = shard.InSeries(1, uint64(len(opened)))
			table.Add(Account{}, Identity{Number: numbers[name], Name: name})
		}
	}
	check := func() {
		t.Helper()
		want := slices.Sorted(maps.Keys(numbers))
		for _, first := range []string{"", "z", draw(), draw(), draw(), draw() + "-"} {
			var got []string
			for name, slot := range table.NamesFrom(first) {
				require.Equal(t, numbers[name], table.Number(slot), name)
				require.Equal(t, slot, table.FindName(name), name)
				got = append(got, name)
			}
			i, _ := slices.BinarySearch(want, first)
			require.True(t, slices.Equal(want[i:], got), "from %q: %d names, want %d", first, len(got), len(want[i:]))
			require.Equal(t, table.founding+len(want), table.Customers(), "from %q", first)
		}
	}

	// The table grows, and a snapshot is taken on the way.
	check()
	open(2000)
	snapshot, then := table.SortedNames(), slices.Sorted(maps.Keys(numbers))
	open(4000)
	check()

	// The split drops the first names, and a third of the others.
	maps.DeleteFunc(numbers, func(name string, a shard.Account) bool { return name < "12" || a%3 == 0 })
	table.Keep(shard.Range{First: 1, Last: 4}, func(a shard.Account) bool {
		return !a.OfBank() && numbers[opened[a-shard.InSeries(1, 1)]] != 0
	}, nil)
	check()
	open(2000)
	check()
	require.Equal(t, then, slices.Collect(snapshot.From("")), "the snapshot has changed")
}

// A large server can collect garbage often only if its accounts add little work to a collection.
func TestAccountsCostTheCollectorLittle(t *testing.T) {
	const accounts = 8 * chunkSlots
	measure := func() (live, scanned int) {
		runtime.GC()
		samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}}
		metrics.Read(samples)
		return int(samples[0].Value.Uint64()), int(samples[1].Value.Uint64())
	}
	liveBefore, scannedBefore := measure()
	table := NewTable()
	for i := range uint64(accounts) {
		table.Add(Account{}, Identity{Number: shard.InSeries(1, i+1), Name: fmt.Sprintf("user-%011d:eur", i)})
	}
	live, scanned := measure()
	runtime.KeepAlive(&table)
	live, scanned = (live-liveBefore)/accounts, (scanned-scannedBefore)/accounts
	require.LessOrEqual(t, live, 230, "bytes per account")
	require.LessOrEqual(t, scanned, 10, "scanned bytes per account")
}
