package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Each replacement of a server adds one removed member.
func TestCheckpointKeepsThousandsOfRemovedMembers(t *testing.T) {
	s, m := New(1), Members{Voters: []uint64{1<<32 | 1}}
	for i := range uint64(5000) {
		m.Removed = append(m.Removed, 2<<32|i)
		s.ChangeMembers(i+1, 1, m)
	}
	got, ok := viaCheckpoint(t, s).Members()
	require.True(t, ok)
	require.Equal(t, m, got)
}
