package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMembersSurviveACheckpoint checks that voters, learners and removed members are restored, and
// that Members returns a copy.
func TestMembersSurviveACheckpoint(t *testing.T) {
	s := New(1)
	_, ok := s.Members()
	require.False(t, ok, "a new state knows members")
	want := Members{Voters: []uint64{2, 7}, Learners: []uint64{5}, Removed: []uint64{1, 9}}
	s.ChangeMembers(1, 1, want)

	// A change to the returned copy does not reach the checkpoint.
	got, _ := s.Members()
	got.Voters[0] = 99
	f := s.Freeze()
	for !f.Step(1) {
	}
	again, err := Restore(1, s.history, s.ids, Saved{Head: f.Head()})
	require.NoError(t, err)
	got, ok = again.Members()
	require.True(t, ok)
	require.Equal(t, want.Voters, got.Voters)
	require.Equal(t, want.Learners, got.Learners)
	require.Equal(t, want.Removed, got.Removed)

	// A learner is a member, but a removed server is not.
	require.False(t, got.Has(1))
	require.True(t, got.Has(5))
	require.Equal(t, []uint64{2, 5, 7}, got.All())
	index, _ := again.Applied()
	require.Equal(t, uint64(1), index)
}
