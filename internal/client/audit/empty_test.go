package audit

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/core/shard"
)

func TestAPastAuditOfAnEmptyBankHasNoPlaceholders(t *testing.T) {
	topology := &shard.Topology{Clusters: []shard.Cluster{{Shard: 1}, {Shard: 2}}}
	topology.MakeEmpty()
	a := api.PastAudit{At: time.Unix(1, 0), Accounts: 3,
		Totals: []api.PastTotal{{Accounts: 1, Customers: "0", Bank: "0", InTransit: "0"}, {Currency: "EUR", Accounts: 2, Customers: "0", Bank: "0"}},
		Shards: []api.PastShard{{Shard: 1, Totals: []api.PastTotal{{Accounts: 1, Customers: "0", Bank: "0"}}}}}
	hideInPastAudit(topology, &a)

	// Only the two accounts in EUR remain.
	require.Equal(t, int64(2), a.Accounts)
	require.Len(t, a.Totals, 1)
	require.Equal(t, int64(2), a.Totals[0].Accounts)
	require.Empty(t, a.Shards[0].Totals)
}
