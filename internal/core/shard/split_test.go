package shard

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func grown(t *testing.T, from *Topology, parents ...ID) *Topology {
	t.Helper()
	for _, parent := range parents {
		var err error
		if from, err = from.Grow(from.NextSplit(parent, "a", "b", "c")); err != nil {
			t.Fatal(err)
		}
	}
	return from
}

func TestSplitMovesTheUpperHalf(t *testing.T) {
	bank := grown(t, DefaultTopology(), 1, 1, 4)
	m := bank.Map()
	if got, want := m.String(), "C1 1-250, C5 251-500, C4 501-750, C6 751-1000, C2 1001-2000, C3 2001-3000"; got != want {
		t.Errorf("map %q, want %q", got, want)
	}
	if got, want := m.Shards(), []ID{1, 5, 4, 6, 2, 3}; !slices.Equal(got, want) || m.Version() != 4 {
		t.Errorf("version %d has the order %v, want version 4 and %v", m.Version(), got, want)
	}
	if first, last := m.At(2).Series(4); first != 684 || last != 1365 {
		t.Errorf("C4 began with the series %d-%d, want 684-1365", first, last)
	}
	if s, since, ok := m.Origin(6); !ok || since != 4 || s.String() != "C6 from C4 (servers 16, 17, 18)" {
		t.Errorf("origin of C6: %s, version %d, %t", s, since, ok)
	}
	if bank.Total().Int64() != 30000 || bank.Accounts() != "1-3000" {
		t.Errorf("the bank has %s in the accounts %s", bank.Total(), bank.Accounts())
	}
}

// Banks of 0.2.0 placed their accounts by this formula.
func TestFoundingSeriesAreUnchanged(t *testing.T) {
	for _, n := range []int{1, 2, 3, 4, 7, 12, 100, MaxClusters} {
		m := (&Topology{Clusters: NewClusters(n)}).Map()
		for series := uint32(1); series <= Series; series++ {
			if got, _ := m.Shard(InSeries(series, 1)); int(got) != 1+int(series-1)*n/Series {
				t.Fatalf("%d clusters: series %d is on %s", n, series, got)
			}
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
		for _, a := range accounts {
			was, _ := before.Shard(a)
			is, ok := after.Shard(a)
			if single, _ := next.ShardOf(a); !ok || single != is || is != was && (was != parent || is != child) {
				t.Fatalf("%s from %s: account %d went from %s to %s (ShardOf: %s)", child, parent, a, was, is, single)
			}
		}
		if !reflect.DeepEqual(next.At(bank.Version()), bank) || !after.At(bank.Version()).Equal(before) || after.Equal(before) {
			t.Fatalf("version %d is not recovered from the next one", bank.Version())
		}
		if d := bank.Difference(1, next) + next.Difference(1, bank); d != "" {
			t.Fatal(d)
		}
		bank = next
	}
}

func TestImpossibleSplits(t *testing.T) {
	bank := grown(t, DefaultTopology(), 1)
	one := []Server{{20, "h:1"}}
	for want, s := range map[string]Split{
		"no such cluster":           {9, 5, one},
		"must have a higher number": {2, 4, one},
		"must have 1, 3 or 5":       {2, 5, nil},
		"listed in both":            {2, 5, []Server{{1, "h:1"}}},
		"the same address":          {2, 5, []Server{{20, "localhost:9001"}}},
	} {
		if _, err := bank.Grow(s); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", s, err, want)
		}
	}
	other := grown(t, DefaultTopology(), 2)
	if _, err := bank.Extend(other.Splits()); err == nil || bank.Difference(1, other) == "" {
		t.Error("two different splits under one version were accepted")
	}
	bank = grown(t, DefaultTopology(), slices.Repeat([]ID{1}, 11)...)
	if _, err := bank.Grow(bank.NextSplit(1, "a")); err == nil || !strings.Contains(err.Error(), "only one") {
		t.Errorf("a single series was split: %v", err)
	}
}
