package accounts

import (
	"slices"
	"testing"

	"raftbank/internal/core/shard"
)

func TestOnlyALargeTableTakesSlabs(t *testing.T) {
	var sizes []int
	found := func(accounts int) *Table {
		table := new(Table)
		table.SetAllocator(func(n int) []Slot {
			sizes = append(sizes, n/chunkSlots)
			return make([]Slot, n)
		})
		table.AddFounding(shard.Range{First: 1, Last: shard.Account(accounts)}, 10, 0)
		return table
	}
	found(firstSlabChunk*chunkSlots - 1) // @world takes the last slot
	if len(sizes) > 0 {
		t.Errorf("a small table took slabs of %v chunks", sizes)
	}

	const accounts = 30 * chunkSlots
	table := found(accounts)
	if want := []int{8, 12}; !slices.Equal(sizes, want) {
		t.Errorf("slabs of %v chunks, want %v", sizes, want)
	}
	for slot := range accounts {
		table.Edit(slot).LastRow = uint64(slot)
	}
	for slot := range accounts {
		if got := table.At(slot).LastRow; got != uint64(slot) {
			t.Fatalf("slot %d shares its memory with slot %d", slot, got)
		}
	}
}
