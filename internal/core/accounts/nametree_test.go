package accounts

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"runtime/metrics"
	"slices"
	"testing"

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
			if found := table.FindName(name) != NoSlot; found != (numbers[name] != 0) {
				t.Fatalf("%q is found: %t", name, found)
			} else if found {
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
				if table.Number(slot) != numbers[name] || table.FindName(name) != slot {
					t.Fatalf("%q has the wrong slot", name)
				}
				got = append(got, name)
			}
			i, _ := slices.BinarySearch(want, first)
			if !slices.Equal(got, want[i:]) || table.Customers() != table.founding+len(want) {
				t.Fatalf("from %q: %d names, want %d; %d customers", first, len(got), len(want)-i, table.Customers())
			}
		}
	}
	check()
	open(2000)
	snapshot, then := table.SortedNames(), slices.Sorted(maps.Keys(numbers))
	open(4000)
	check()
	maps.DeleteFunc(numbers, func(name string, a shard.Account) bool { return name < "12" || a%3 == 0 })
	table.Keep(shard.Range{First: 1, Last: 4}, func(a shard.Account) bool {
		return !a.OfBank() && numbers[opened[a-shard.InSeries(1, 1)]] != 0
	}, nil)
	check()
	open(2000)
	check()
	if !slices.Equal(slices.Collect(snapshot.From("")), then) {
		t.Error("the snapshot has changed")
	}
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
	if live > 230 || scanned > 10 {
		t.Errorf("an account takes %d bytes, of which the collector scans %d", live, scanned)
	}
}
