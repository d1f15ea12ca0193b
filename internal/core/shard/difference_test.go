package shard

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDifference(t *testing.T) {
	here := DefaultTopology()
	for _, c := range []struct {
		name   string
		change func(*Topology)
		want   string
	}{
		{"none", func(*Topology) {}, ""},
		{"addresses alone", func(t *Topology) { t.Clusters[0].Servers[0].Addr = "a.example:1" }, ""},
		{"ranges", func(t *Topology) { t.Clusters[0].Range.Last, t.Clusters[1].Range.First = 1500, 1501 }, "accounts of C1: 1-1000 here, 1-1500 at server 4"},
		{"a missing cluster", func(t *Topology) { t.Clusters = t.Clusters[:2] }, "clusters: C1, C2, C3 here, C1, C2 at server 4"},
		{"servers", func(t *Topology) { t.Clusters[2].Servers = t.Clusters[2].Servers[:1] }, "servers of C3: 7, 8, 9 here, 7 at server 4"},
		{"opening balance", func(t *Topology) { t.OpeningBalance = 11 }, "opening balance: 10 here, 11 at server 4"},
	} {
		there := DefaultTopology()
		c.change(there)
		require.Equal(t, c.want, here.Difference(4, there), c.name)
	}
}
