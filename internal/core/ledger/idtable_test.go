package ledger

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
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

		// Put, Delete and Get each return the value that the map had.
		for n := range 20_000 {
			id := ids[rng.IntN(len(ids))]
			switch rng.IntN(3) {
			case 0:
				require.Equal(t, want[id], table.Put(id, int32(n+1)), "seed %d", seed)
				want[id] = int32(n + 1)
			case 1:
				require.Equal(t, want[id], table.Delete(id), "seed %d", seed)
				delete(want, id)
			default:
				require.Equal(t, want[id], table.Get(id), "seed %d", seed)
			}
			require.Equal(t, len(want), table.Len(), "seed %d", seed)
		}
		for _, id := range ids {
			require.Equal(t, want[id], table.Get(id), "seed %d", seed)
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
		got := table.get(at).Row
		require.Equal(t, want[id] != 0, at != 0, "hold %s", id)
		require.Equal(t, want[id], got, "hold %s", id)

		// Remove the hold if it exists, and add it otherwise.
		if at != 0 {
			require.Equal(t, at, table.placedBy(want[id]), "hold %s", id)
			table.remove(at)
			require.Zero(t, table.placedBy(want[id]), "hold %s", id)
			delete(want, id)
		} else {
			table.add(&Hold{ID: id, Row: row + 1}, 0)
			want[id] = row + 1
		}
	}
	require.Equal(t, len(want), table.byID.used)
	require.Equal(t, len(want), table.byRow.used)
	require.Equal(t, len(want), int(table.of(0).count))

	// At most 500 holds exist at a time, so the table stays small.
	places := len(table.chunks[0])
	require.Len(t, table.chunks, 1)
	require.LessOrEqual(t, places, 1+2*500+1)
}
