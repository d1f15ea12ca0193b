package replica

import (
	"maps"
	"slices"
	"testing"

	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

func TestEveryKindOfQueryHasARow(t *testing.T) {
	if rows := slices.Sorted(maps.Keys(queryTable)); !slices.Equal(rows, query.Numbers()) {
		t.Fatalf("the kinds %d are declared, but %d have rows", query.Numbers(), rows)
	}
	b := newBank(t).boot()
	for kind, row := range queryTable {
		if c := row.cost(b.replicas[1], &wire.QueryRequest{Kind: kind}); c.work <= 0 || c.class == cheapQuery {
			t.Errorf("kind %d costs %+v, want some work and a class that is limited", kind, c)
		}
	}
}
