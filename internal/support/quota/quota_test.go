package quota

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// fill takes one unit at a time until it is refused, and returns how many it got.
func fill(q *Quota, h Holder) (n int) {
	for q.Take(h, 1) {
		n++
	}
	return n
}

func TestEachHolderLeavesHalf(t *testing.T) {
	q := New(64)
	for _, step := range []struct {
		name   string
		holder Holder
		want   int
	}{
		{"a token", HolderOf("a", 1), 32},
		{"the same token on another connection", HolderOf("a", 2), 0},
		{"another token", HolderOf("b", 3), 16},
		{"a connection without a token", HolderOf("", 4), 8},
		{"another such connection", HolderOf("", 5), 4},
		{"unidentified callers", HolderOf("", 0), 4},
		{"a newcomer to the full quota", HolderOf("c", 6), 0},
	} {
		require.Equal(t, step.want, fill(q, step.holder), step.name)
	}

	// A reset frees everything.
	q.Reset()
	require.Equal(t, 32, fill(q, HolderOf("a", 1)))
}

func TestFirstRequestMayTakeAllThatIsFree(t *testing.T) {
	q, h := New(10), HolderOf("a", 0)
	require.False(t, q.Take(h, 11))
	require.True(t, q.Take(h, 10))
}

func TestOverdrawnQuotaAdmitsNothingUntilReleased(t *testing.T) {
	q, a, b := New(10), HolderOf("a", 0), HolderOf("b", 0)
	q.Charge(a, 12)
	require.False(t, q.Take(b, 0), "an overdrawn quota admitted a request")

	// The release frees everything, and forgets the holder.
	q.Release(a, 12)
	require.Equal(t, 10, q.Free())
	require.Empty(t, q.held)
	require.True(t, q.Take(b, 1))
}
