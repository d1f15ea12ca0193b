package ledger

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"
)

func TestIDTableAgreesWithAMap(t *testing.T) {
	for seed := range uint64(4) {
		rng := rand.New(rand.NewPCG(seed, 1))
		table, want := NewIDTable(), map[TransferID]int32{}
		ids := make([]TransferID, 10<<(2*seed))
		for i := range ids {
			binary.BigEndian.PutUint64(ids[i][:], rng.Uint64()>>1)
			binary.BigEndian.PutUint64(ids[i][8:], uint64(i))
		}
		for n := range 20_000 {
			id := ids[rng.IntN(len(ids))]
			switch rng.IntN(3) {
			case 0:
				if before := table.Put(id, int32(n+1)); before != want[id] {
					t.Fatalf("seed %d: put found %d, want %d", seed, before, want[id])
				}
				want[id] = int32(n + 1)
			case 1:
				if before := table.Delete(id); before != want[id] {
					t.Fatalf("seed %d: deleted %d, want %d", seed, before, want[id])
				}
				delete(want, id)
			default:
				if got := table.Get(id); got != want[id] {
					t.Fatalf("seed %d: got %d, want %d", seed, got, want[id])
				}
			}
			if table.Len() != len(want) {
				t.Fatalf("seed %d: %d ids, want %d", seed, table.Len(), len(want))
			}
		}
		for _, id := range ids {
			if got := table.Get(id); got != want[id] {
				t.Fatalf("seed %d: at the end %d, want %d", seed, got, want[id])
			}
		}
	}
}

// TestHoldTableAgreesWithAMap adds and removes random holds, and compares lookups with a map. It
// also checks that the slots of removed holds are reused.
func TestHoldTableAgreesWithAMap(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	table, want := newHoldTable(), map[TransferID]uint64{}
	for row := range uint64(20_000) {
		id := testID(1 + rng.Uint64N(500))
		at := table.find(id)
		if got := table.get(at).Row; at != 0 != (want[id] != 0) || got != want[id] {
			t.Fatalf("hold %s: row %d, want %d", id, got, want[id])
		}
		if at != 0 {
			if table.placedBy(want[id]) != at {
				t.Fatalf("hold %s is not found by its row %d", id, want[id])
			}
			table.remove(at)
			if table.placedBy(want[id]) != 0 {
				t.Fatalf("hold %s has ended, and is found by its row %d", id, want[id])
			}
			delete(want, id)
		} else {
			table.add(&Hold{ID: id, Row: row + 1}, 0)
			want[id] = row + 1
		}
	}
	if table.byID.used != len(want) || table.byRow.used != len(want) || int(table.of(0).count) != len(want) {
		t.Errorf("%d ids, %d holds of the account, want %d", table.byID.used, table.of(0).count, len(want))
	}
	if places := len(table.chunks[0]); len(table.chunks) > 1 || places > 1+2*500+1 {
		t.Errorf("%d places for 500 holds at most: those of ended ones are not used again", places)
	}
}
