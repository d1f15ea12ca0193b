package client

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
)

// page returns the n-th page (from 0) of a server with six rows. Pages have two rows each, and the
// newest page comes first.
func page(n int) opsapi.ServerDatastore {
	d := opsapi.ServerDatastore{Up: true, Total: 6, FirstIndex: 1, Truncated: uint64(4 - 2*n), Next: uint64(4 - 2*n)}
	for row := uint64(4 - 2*n); row < uint64(6-2*n); row++ {
		d.Entries = append(d.Entries, api.Entry{Row: row, Index: row + 1})
	}
	return d
}

func TestDatastoreInPages(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		// Each server has three pages of two rows. Server 2 dies before its last page.
		asked := map[shard.ServerID]int{}
		n.set(func() {
			n.editReply = func(to shard.ServerID, r *wire.Reply) error {
				if to == 2 && asked[to] == 2 {
					return errors.New("killed between two pages")
				}
				d := page(asked[to])
				d.Server = int(to)
				asked[to]++
				body, err := json.Marshal(d)
				r.Status, r.Body = wire.StatusOK, body
				return err
			}
		})

		// The result has all rows that could be read, oldest first.
		v, err := c.inspector().Datastore(t.Context(), 0, opsapi.DatastoreQuery{})
		require.NoError(t, err)
		require.Len(t, v.Servers, 6)
		for i, s := range v.Servers {
			rows := 6
			if i == 1 {
				rows = 4
				require.False(t, s.Up)
				require.Contains(t, s.Note, "older rows could not be read")
			} else {
				require.True(t, s.Up, "server %d", i+1)
				require.Zero(t, s.Next, "server %d", i+1)
				require.Zero(t, s.Truncated, "server %d", i+1)
			}
			require.Len(t, s.Entries, rows, "server %d", i+1)
			require.Equal(t, uint64(6), s.Total, "server %d", i+1)
			for j, e := range s.Entries {
				require.Equal(t, uint64(6-rows+j), e.Row, "server %d", i+1)
			}
		}

		// A limit that fits one page takes one query.
		clear(asked)
		v, err = c.inspector().Datastore(t.Context(), 1, opsapi.DatastoreQuery{Limit: 2})
		require.NoError(t, err)
		require.Len(t, v.Servers[0].Entries, 2)
		require.Equal(t, 1, asked[1])
	})
}
