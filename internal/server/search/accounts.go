package search

import (
	"maps"
	"slices"

	"raftbank/internal/serverapi"
)

// MetadataFilter implements view.SearchIndex. The metadata of accounts is not indexed, so the
// filter does not use the database, and works during a rebuild.
func (*Index) MetadataFilter(q *serverapi.AccountSearch) func(metadata map[string]string) bool {
	text := newPattern(q.Text)
	return func(metadata map[string]string) bool {
		for key, want := range q.Metadata {
			if value, ok := metadata[key]; !ok || value != want {
				return false
			}
		}
		return text == nil || text.matches(slices.Collect(maps.Values(metadata))...)
	}
}
