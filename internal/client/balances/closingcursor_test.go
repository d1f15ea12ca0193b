package balances

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func FuzzParseClosingCursor(f *testing.F) {
	founding := shard.Topology{Clusters: []shard.Cluster{
		{Shard: 1, Range: shard.Range{First: 1, Last: 10}},
		{Shard: 2, Range: shard.Range{First: 11, Last: 20}},
	}}
	table, err := founding.Map().Split(shard.Split{Parent: 1, Child: 3})
	require.NoError(f, err)
	f.Add("0.7.3~2048_4~1024_5")
	f.Add("4095.7.1")
	f.Fuzz(func(t *testing.T, text string) {
		c, ok := parseClosingCursor(text, 7)
		if !ok {
			return
		}

		// An accepted cursor survives encoding.
		again, ok := parseClosingCursor(c.String(), 7)
		require.True(t, ok, "%q", text)
		require.Equal(t, c.String(), again.String(), "%q", text)

		// It never leads to a cluster that does not exist.
		cluster, _, fits := c.place(table, 7)
		if fits && !c.atBank() {
			require.GreaterOrEqual(t, table.Position(cluster), 0, "%q", text)
		}
	})
}
