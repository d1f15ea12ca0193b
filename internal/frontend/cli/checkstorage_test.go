package cli

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

// withDisks stubs the storage check, because memServers have no disks. Server 1 is repaired.
type withDisks struct {
	backend
	server2 string // "unchecked" or "damaged"; otherwise it is intact
}

func (b withDisks) CheckStorage(_ context.Context, progress func(client.StorageCheck)) (client.StorageCheck, error) {
	v := client.StorageCheck{Servers: []client.ServerStorageCheck{
		{Server: 1, Cluster: "C1", Result: client.StorageRepaired, Percent: 100, RepairedBlocks: 2, SearchRebuilt: true},
		{Server: 2, Cluster: "C1", Result: client.StorageChecking, Percent: 100},
	}}
	progress(v)
	switch s := &v.Servers[1]; b.server2 {
	case "unchecked":
		s.Result, s.Note = client.StorageUnchecked, "connection refused"
		v.Error = &client.Error{Code: client.CodeUnavailable, Message: "1 of 2 servers could not be checked"}
	case "damaged":
		s.Result, s.Note = client.StorageDamaged, "its id index is damaged"
		v.Error = &client.Error{Code: client.CodeViolation, Message: "damage remains on 1 of 2 servers"}
	default:
		s.Result, v.OK = client.StorageIntact, true
	}
	return v, nil
}

func TestDamageForbidsAStopOnlyIfARepairOrAStartIsAtRisk(t *testing.T) {
	repairing := client.StorageStatus{RepairingBlocks: 1, HistoryDamage: "rows 0 to 30"}
	current := &client.StorageStatus{Scrubbed: true, ScrubAgeMs: 15 * 86_400_000}
	for _, c := range []struct {
		damaged client.StorageStatus
		peer    *client.StorageStatus
		mayStop bool
		note    string
	}{
		{repairing, current, false, "server 1 of C1: rows 0 to 30\nNo complete scrub of server 2 for 14 days"},
		{repairing, nil, true, "rows 0 to 30"}, // both peers await their upgrade
		{client.StorageStatus{LostBlocks: 1, HistoryDamage: "no copy"}, current, true, "no copy"},
		{client.StorageStatus{LostBlocks: 1, RestartUnsafe: true, HistoryDamage: "no copy"}, current, false, "no copy"},
		{client.StorageStatus{IndexDamage: "a file"}, current, false, "raftbank replace 1"},
		{client.StorageStatus{LogDamage: "a file"}, current, false, "Keep the server running"},
		{client.StorageStatus{FileDamage: "the key"}, current, false, "would not start again: the key"},
	} {
		v, err := onMachines(t).Status(t.Context())
		require.NoError(t, err)
		v.Shards[0].Servers[0].Storage, v.Shards[0].Servers[1].Storage = &c.damaged, c.peer

		// All three verdicts agree, and the damage is the only problem.
		text, settled := spare(v)
		problems, mayStop := v.Health()
		require.Equal(t, c.mayStop, strings.HasSuffix(text, "yes"), "%+v", c.damaged)
		require.Equal(t, c.mayStop, settled, "%+v", c.damaged)
		require.Equal(t, c.mayStop, mayStop, "%+v", c.damaged)
		require.Len(t, problems, 1, "%+v", c.damaged)
		require.Contains(t, strings.Join(storageNotes(v), "\n"), c.note)
	}
}
