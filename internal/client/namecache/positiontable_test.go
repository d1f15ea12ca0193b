package namecache

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestPositionTableAgreesWithAList(t *testing.T) {
	const hashes = 16 // so few that they collide, and that runs of slots wrap around
	rapid.Check(t, func(t *rapid.T) {
		var table positionTable
		var model [hashes][]queuePosition
		for range 200 {
			hash := rapid.Uint64Range(0, hashes-1).Draw(t, "hash")
			s := positionSlot{keyHashOf(hash), queuePosition(rapid.IntRange(0, 2).Draw(t, "position"))}
			table.remove(s)
			model[hash] = slices.DeleteFunc(model[hash], func(p queuePosition) bool { return p == s.position })
			if rapid.Bool().Draw(t, "insert") {
				table.insert(s)
				model[hash] = append(model[hash], s.position)
				slices.Sort(model[hash])
			}
			for hash, want := range model {
				if got := slices.Sorted(table.candidates(keyHashOf(uint64(hash)))); !slices.Equal(got, want) {
					t.Fatalf("hash %d has %v, want %v", hash, got, want)
				}
			}
		}
	})
}
