package client

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// Servers recognize an owner's list by its request for metadata, and let it wait for unfinished
// transfers. A search by owner needs only the accounts' numbers, and must not wait.
func TestOnlyAListOfAnOwnerAsksForMetadata(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		openFunded(t, c, "mia:eur")
		metadataAsked := func(read func()) (asked []bool) {
			b.set(func() {
				b.lose = func(m wire.Message) bool {
					if q, ok := m.(*wire.QueryRequest); ok && q.Kind == query.Accounts.Number {
						asked = append(asked, query.Accounts.Args(q).Options.Metadata)
					}
					return false
				}
			})
			read()
			b.set(func() { b.lose = nil })
			return asked
		}

		list := metadataAsked(func() {
			_, _, err := c.Accounts(t.Context(), AccountQuery{Owner: "mia"})
			require.NoError(t, err)
		})
		require.NotEmpty(t, list)
		require.NotContains(t, list, false)

		search := metadataAsked(func() { must(c.Search(t.Context(), SearchQuery{Owner: "mia"})) })
		require.NotEmpty(t, search)
		require.NotContains(t, search, true)
	})
}
