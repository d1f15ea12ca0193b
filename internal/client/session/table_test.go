package session

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// TestTable compares a table with a map.
func TestTable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var table Table[int]
		model := map[uint64]int{}
		last := uint64(0)
		put := func(n uint64, v int) {
			model[n] = v
			last = max(last, n)
		}

		// Add, overwrite and remove values at random.
		for range rapid.IntRange(0, 2000).Draw(t, "steps") {
			v := rapid.IntRange(1, 9).Draw(t, "value")
			n := last - min(last, uint64(rapid.IntRange(0, 400).Draw(t, "back")))
			switch rapid.IntRange(0, 6).Draw(t, "what") {
			case 0, 1:
				want := table.Next()
				got := table.Add(v)
				require.Equal(t, want, got)
				require.Equal(t, last+1, got)
				put(last+1, v)
			case 2:
				table.Put(last+3, v)
				put(last+3, v)
			case 3:
				if model[n] != 0 {
					table.Put(n, v)
					put(n, v)
				}
			default:
				_, known := model[n]
				require.Equal(t, known, table.Remove(n))
				delete(model, n)
			}
			require.Equal(t, model[n], table.Get(n))
			require.Equal(t, len(model), table.Len())
		}

		// All visits every value in order, even while they are removed.
		seen := uint64(0)
		table.All(func(n uint64, v int) {
			require.Greater(t, n, seen, "All gave %d", n)
			require.Equal(t, v, model[n], "All gave %d", n)
			seen = n
			table.Remove(n)
			delete(model, n)
		})
		require.Empty(t, model)
		require.Zero(t, table.Len())
	})
}
