package audit

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/serverapi/opsapi"
)

func TestListOfReusedIDsIsBounded(t *testing.T) {
	s := &idScan{limit: 2, reused: map[api.ID]opsapi.ReusedID{}}
	a, b, c := opsapi.ReusedID{ID: api.ID{1}}, opsapi.ReusedID{ID: api.ID{2}}, opsapi.ReusedID{ID: api.ID{3}}

	// The scan continues while every id fits the list.
	require.True(t, s.add(5, []opsapi.ReusedID{a, b}))
	require.True(t, s.add(5, []opsapi.ReusedID{b}))
	require.False(t, s.more)

	// A third id stops it.
	require.False(t, s.add(5, []opsapi.ReusedID{c}))
	require.True(t, s.more)
	require.Len(t, s.reused, 2)
	require.Equal(t, uint64(15), s.payments)
}
