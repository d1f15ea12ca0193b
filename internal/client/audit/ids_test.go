package audit

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
)

func TestListOfReusedIDsIsBounded(t *testing.T) {
	s := &idScan{limit: 2, reused: map[api.ID]api.ReusedID{}}
	a, b, c := api.ReusedID{ID: api.ID{1}}, api.ReusedID{ID: api.ID{2}}, api.ReusedID{ID: api.ID{3}}

	// The scan continues while every id fits the list.
	require.True(t, s.add(5, []api.ReusedID{a, b}))
	require.True(t, s.add(5, []api.ReusedID{b}))
	require.False(t, s.more)

	// A third id stops it.
	require.False(t, s.add(5, []api.ReusedID{c}))
	require.True(t, s.more)
	require.Len(t, s.reused, 2)
	require.Equal(t, uint64(15), s.payments)
}
