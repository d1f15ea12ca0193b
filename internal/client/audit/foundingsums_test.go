package audit

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
)

func TestAuditSumsAreInTheFoundingCurrency(t *testing.T) {
	c := Auditor{&conn.View{Topology: &shard.Topology{OpeningBalance: 10, Clusters: []shard.Cluster{
		{Shard: 1, Range: shard.Range{First: 1, Last: 10}}, {Shard: 2, Range: shard.Range{First: 11, Last: 20}},
	}}}}
	s := api.ShardAudit{Shard: 2, Totals: []api.Total{{Currency: "USD", Customers: "5"}, {Customers: "107", Bank: "-100", In: "9", Out: "2"}}}
	c.addAuditSums(&s)
	require.Equal(t, "100", s.Posted)
	require.Equal(t, "9", s.In)
	require.Equal(t, "2", s.Out)
	require.Equal(t, "107", s.Total)
	require.Equal(t, "100", s.Opened)
}
