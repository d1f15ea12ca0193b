package replica

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

func TestEveryKindOfQueryHasARow(t *testing.T) {
	require.Equal(t, query.Numbers(), slices.Sorted(maps.Keys(queryTable)))

	// Each kind costs some work, and is in a class that is rate limited.
	b := newBank(t).boot()
	for kind, row := range queryTable {
		c := row.cost(b.replicas[1], &wire.QueryRequest{Kind: kind})
		require.Positive(t, c.work, "kind %d", kind)
		require.NotEqual(t, cheapQuery, c.class, "kind %d", kind)
	}
}
