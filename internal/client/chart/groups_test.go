package chart

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

func TestInterruptedGroupChangeIsCompleted(t *testing.T) {
	b := newBank(t)
	for i := range b.shards {
		b.shards[i].Level = ledger.LevelConditions
	}
	entry := ledger.ChartEntry{Kind: ledger.ChartGroup, Text: "*:principal", Type: ledger.TypeAsset}

	// The first client dies when only the first shard has the group.
	b.run(&Update{Entry: entry}, 1)
	require.Empty(t, b.read()[2].Chart.Groups)

	step := b.run(&Update{Entry: entry}, 10)
	require.True(t, step.Done())
	for _, c := range b.read() {
		require.Equal(t, shard.ChartGroups{{Pattern: "*:principal", Asset: true}}, c.Chart.Groups, "on %s", c.Shard)
		require.Len(t, c.Chart.GroupEntries, 1, "on %s", c.Shard)
	}
}
