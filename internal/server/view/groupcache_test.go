package view

import (
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// There are more groups than the cache has ids, so every batch mixes cached and other accounts.
func TestCachedGroupsChangeNoSums(t *testing.T) {
	b := newFeeBank(t, 100)
	for i := range 2 * math.MaxUint8 {
		b.open(fmt.Sprintf("user-%d:kind-%d", i%7, i))
	}
	b.pay(2, 1000)
	q, a := b.firstDays(2), b.State.Archive()
	rows := ledger.RowRange{To: a.Len()}
	want := readTrialBlock(a, &groupFinder{names: b.State.Names()}, &q.Span, rows)
	cached := &groupFinder{names: b.State.Names(), cache: new(groupCache)}
	for pass := range 2 {
		got := readTrialBlock(a, cached, &q.Span, rows)
		require.Equal(t, want, got, "pass %d has other sums than one without a cache", pass)
	}
	require.Len(t, cached.cache.keys, math.MaxUint8)
}

func TestWarmerRemembersGroups(t *testing.T) {
	b := newSummedBank(t)
	b.sumAll()
	for _, account := range b.customers[:10] {
		require.Equal(t, ":wallet", b.warmer.groups.get(account).Key, "account %s", account)
	}
}

func TestGroupCacheReservesNothingForSkippedNumbers(t *testing.T) {
	var c groupCache
	c.put(shard.InSeries(7, 2), shard.GroupKey{Key: ":eur"})
	c.put(shard.InSeries(7, 86_400_000), shard.GroupKey{Key: ":eur"}) // opened after a restore
	require.Equal(t, 3, len(c.bySeries[7]), "bytes for the series")
	for account, want := range map[shard.Account]string{
		shard.InSeries(7, 2): ":eur", shard.InSeries(7, 1): "", shard.InSeries(7, 86_400_000): "",
		shard.InSeries(8, 2): "", 2: "", shard.Fees: "",
	} {
		require.Equal(t, want, c.get(account).Key, "account %s", account)
	}
}
