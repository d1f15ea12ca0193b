package accounts

import (
	"fmt"
	"testing"

	"raftbank/internal/core/shard"
)

// TestNumbersInAnyOrder checks that accounts are found even if they are not added in ascending
// order. A restore adds them in the order in which other clusters refer to them.
func TestNumbersInAnyOrder(t *testing.T) {
	x := NewTable()
	for i, n := range []uint64{1, 2, 12, 11, 13, 5} {
		number := shard.InSeries(7, n)
		if x.Find(number, 0) != NoSlot {
			t.Errorf("number %d is there before it was opened", n)
		}
		x.Add(Account{}, Identity{Number: number, Name: fmt.Sprint("a", n)})
		if at := x.Find(number, 0); at != i || x.Number(at) != number {
			t.Errorf("number %d is at %d, want %d", n, at, i)
		}
	}
	if got := x.LastInSeries(7); got != 13 {
		t.Errorf("the last number is %d, want 13", got)
	}
	if x.LastInSeries(6) != 0 || x.LastInSeries(4095) != 0 {
		t.Error("a number was given out in a series without accounts")
	}
}
