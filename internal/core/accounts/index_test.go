package accounts

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// TestNumbersInAnyOrder checks that accounts are found even if they are not added in ascending
// order. A restore adds them in the order in which other clusters refer to them.
func TestNumbersInAnyOrder(t *testing.T) {
	x := NewTable()
	for i, n := range []uint64{1, 2, 12, 11, 13, 5} {
		number := shard.InSeries(7, n)
		require.Equal(t, NoSlot, x.Find(number, 0), "number %d is there before it was opened", n)
		x.Add(Account{}, Identity{Number: number, Name: fmt.Sprint("a", n)})
		at := x.Find(number, 0)
		require.Equal(t, i, at, "number %d", n)
		require.Equal(t, number, x.Number(at), "number %d", n)
	}

	// The last number of a series is its highest, or 0 if it has no accounts.
	require.Equal(t, uint64(13), x.LastInSeries(7))
	require.Zero(t, x.LastInSeries(6))
	require.Zero(t, x.LastInSeries(4095))
}
