package clustercmd_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/clustercmd"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/clitest"
)

func TestDamageForbidsAStopOnlyIfARepairOrAStartIsAtRisk(t *testing.T) {
	repairing := opsapi.StorageStatus{RepairingBlocks: 1, HistoryDamage: "rows 0 to 30"}
	current := &opsapi.StorageStatus{Scrubbed: true, ScrubAgeMs: 15 * 86_400_000}
	for _, c := range []struct {
		damaged opsapi.StorageStatus
		mayStop bool
		note    string
	}{
		{repairing, false, "server 1 of C1: rows 0 to 30\nNo complete scrub of server 2 for 14 days"},
		{opsapi.StorageStatus{LostBlocks: 1, HistoryDamage: "no copy"}, true, "no copy"},
		{opsapi.StorageStatus{LostBlocks: 1, RestartUnsafe: true, HistoryDamage: "no copy"}, false, "no copy"},
		{opsapi.StorageStatus{IndexDamage: "a file", RestartUnsafe: true}, false, "raftbank replace 1"},
		{opsapi.StorageStatus{LogDamage: "a file", RestartUnsafe: true}, false, "Keep the server running"},
		{opsapi.StorageStatus{FileDamage: "the key", RestartUnsafe: true}, false, "would not start again: the key"},
	} {
		v, err := onMachines(t).Status(t.Context())
		require.NoError(t, err)
		v.Shards[0].Servers[0].Storage, v.Shards[0].Servers[1].Storage = &c.damaged, current

		// All three verdicts agree, and the damage is the only problem.
		text, settled := clustercmd.Spare(v)
		problems, mayStop := v.Health()
		require.Equal(t, c.mayStop, strings.HasSuffix(text, "yes"), "%+v", c.damaged)
		require.Equal(t, c.mayStop, settled, "%+v", c.damaged)
		require.Equal(t, c.mayStop, mayStop, "%+v", c.damaged)
		require.Len(t, problems, 1, "%+v", c.damaged)
		require.Contains(t, strings.Join(clustercmd.StorageNotes(v), "\n"), c.note)
	}
}

// onHosts spreads the servers of each cluster over the given machines.
func onHosts(hosts ...string) clitest.Scenario {
	return func(_ clitest.TestingT, s *clitest.MemServers) {
		s.Bank.Topology.Place(hosts...)
		for _, c := range s.Bank.Topology.Clusters {
			s.Bank.Leaders[c.Shard] = c.Servers[0].ID
		}
	}
}
