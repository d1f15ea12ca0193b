package shard

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func grown(t *testing.T, from *Topology, parents ...ID) *Topology {
	t.Helper()
	for _, parent := range parents {
		var err error
		from, err = from.Grow(from.NextSplit(parent, "a", "b", "c"))
		require.NoError(t, err)
	}
	return from
}

func TestSplitMovesTheUpperHalf(t *testing.T) {
	// C1 is split twice, and its first child, C4, once.
	bank := grown(t, DefaultTopology(), 1, 1, 4)
	m := bank.Map()
	require.Equal(t, "C1 1-250, C5 251-500, C4 501-750, C6 751-1000, C2 1001-2000, C3 2001-3000", m.String())
	require.Equal(t, []ID{1, 5, 4, 6, 2, 3}, m.Shards())
	require.Equal(t, Version(4), m.Version())

	// The map remembers earlier versions, and the origin of each child.
	first, last := m.At(2).Series(4)
	require.Equal(t, uint32(684), first)
	require.Equal(t, uint32(1365), last)
	s, since, ok := m.Origin(6)
	require.True(t, ok)
	require.Equal(t, Version(4), since)
	require.Equal(t, "C6 from C4 (servers 16, 17, 18)", s.String())

	// The bank as a whole is unchanged.
	require.Equal(t, int64(30000), bank.Total().Int64())
	require.Equal(t, "1-3000", bank.Accounts())
}

// Banks of 0.2.0 placed their accounts by this formula.
func TestFoundingSeriesAreUnchanged(t *testing.T) {
	for _, n := range []int{1, 2, 3, 4, 7, 12, 100, MaxClusters} {
		m := (&Topology{Clusters: NewClusters(n)}).Map()
		for series := uint32(1); series <= Series; series++ {
			got, _ := m.Shard(InSeries(series, 1))
			require.Equal(t, 1+int(series-1)*n/Series, int(got), "%d clusters, series %d", n, series)
		}
	}
}

func TestOnlyTheParentsAccountsMove(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	bank := &Topology{Clusters: []Cluster{{Shard: 2, Range: Range{4, 10}}, {Shard: 5, Range: Range{1, 3}}}}
	bank.Place("a")
	accounts := []Account{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}
	for series := uint32(1); series <= Series; series += 7 {
		accounts = append(accounts, InSeries(series, 1))
	}
	for range 20 {
		parent := bank.Clusters[rng.IntN(len(bank.Clusters))].Shard
		next := grown(t, bank, parent)
		before, after, child := bank.Map(), next.Map(), next.Clusters[len(next.Clusters)-1].Shard

		// An account either stays, or moves from the parent to the child.
		for _, a := range accounts {
			was, _ := before.Shard(a)
			is, ok := after.Shard(a)
			single, _ := next.ShardOf(a)
			require.True(t, ok, "account %d, %s from %s", a, child, parent)
			require.Equal(t, is, single, "account %d, %s from %s", a, child, parent)
			if is != was {
				require.Equal(t, parent, was, "account %d, %s from %s", a, child, parent)
				require.Equal(t, child, is, "account %d, %s from %s", a, child, parent)
			}
		}

		// The old version can be recovered from the new one, and the two do not conflict.
		require.Equal(t, bank, next.At(bank.Version()))
		require.True(t, after.At(bank.Version()).Equal(before))
		require.False(t, after.Equal(before))
		require.Empty(t, bank.Difference(1, next))
		require.Empty(t, next.Difference(1, bank))
		bank = next
	}
}

func TestImpossibleSplits(t *testing.T) {
	bank := grown(t, DefaultTopology(), 1)
	one := []Server{{20, "h:1"}}
	for want, s := range map[string]Split{
		"no such cluster":           {Parent: 9, Child: 5, Servers: one},
		"must have a higher number": {Parent: 2, Child: 4, Servers: one},
		"must have 1, 3 or 5":       {Parent: 2, Child: 5},
		"listed in both":            {Parent: 2, Child: 5, Servers: []Server{{1, "h:1"}}},
		"the same address":          {Parent: 2, Child: 5, Servers: []Server{{20, "localhost:9001"}}},
	} {
		_, err := bank.Grow(s)
		require.ErrorContains(t, err, want, "%s", s)
	}

	// Two different splits cannot have the same version.
	other := grown(t, DefaultTopology(), 2)
	_, err := bank.Extend(other.Splits())
	require.Error(t, err)
	require.NotEmpty(t, bank.Difference(1, other))

	// After eleven splits, C1 has a single series, which cannot be split.
	bank = grown(t, DefaultTopology(), slices.Repeat([]ID{1}, 11)...)
	_, err = bank.Grow(bank.NextSplit(1, "a"))
	require.ErrorContains(t, err, "only one")
}
