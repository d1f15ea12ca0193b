package client

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/lab/fixtures/sessiontest"
)

func TestTheLabelIsInTheStatusButNotInBackups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, topology := newNetwork(), smallTopology()
		topology.Label = "staging"
		n.bank = sessiontest.New(topology)
		c := n.open(t, Options{})
		defer c.Close()
		require.Equal(t, "staging", ok[opsapi.Status](t)(c.inspector().Status(t.Context())).Label)
		dir := t.TempDir()
		ok[opsapi.Backup](t)(c.copier().BackupTo(t.Context(), backup.Plain(backup.Dir(dir)), opsapi.BackupOptions{}))
		points := ok[[]backup.Point](t)(backup.Points(t.Context(), backup.Plain(backup.Dir(dir))))
		require.NotContains(t, points[0].Configuration, "label")
	})
}
