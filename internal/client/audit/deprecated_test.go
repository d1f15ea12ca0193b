package audit

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
)

// TestDeprecatedSums: the audit and the check have the per-cluster sums of version 0.1.0.
func TestDeprecatedSums(t *testing.T) {
	c := Auditor{&conn.View{Topology: &shard.Topology{OpeningBalance: 10, Clusters: []shard.Cluster{
		{Shard: 1, Range: shard.Range{First: 1, Last: 10}}, {Shard: 2, Range: shard.Range{First: 11, Last: 20}},
	}}}}
	s := api.ShardAudit{Shard: 2, Totals: []api.Total{{Currency: "USD", Customers: "5"}, {Customers: "107", Bank: "-100", In: "9", Out: "2"}}}
	c.addAuditSums(&s)
	got := fmt.Sprint(s.Posted, " ", s.In, " ", s.Out, " ", s.Total, " ", s.Opened)
	require.Equal(t, "100 9 2 107 100", got, "posted, in, out, total, opened")

	// In a check, a cluster without a leader has sums only for the servers that are up.
	check := api.ShardCheck{Shard: 1, Servers: []api.ServerCheck{{Up: true, Totals: []api.Total{{Customers: "93", Bank: "-100"}}}, {}}}
	c.addCheckSums(&check)
	up, down := check.Servers[0], check.Servers[1]
	require.Equal(t, "0", check.Total)
	require.Equal(t, "93", up.Total)
	require.Equal(t, "100", up.Expected)
	require.Empty(t, down.Total)
}
