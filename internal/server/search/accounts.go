package search

import (
	"maps"
	"slices"

	"raftbank/internal/serverapi"
)

// MetadataFilter implements view.SearchIndex. Accounts have no postings, so it does not use the
// database, and works while that is rebuilt.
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
