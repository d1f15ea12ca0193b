package daemon

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/datadir"
)

// TestDamagedTableStopsTheServer flips a bit in every Pebble table of a stopped server. After a
// restart, the server must exit with an error that names the damaged file. The others keep serving.
func TestDamagedTableStopsTheServer(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.storage, c.silentAfter = Storage{SegmentSize: 128 << 10, CheckpointSize: 128 << 10, MaxLogSize: 1}, 200*time.Millisecond
	for _, s := range c.topology.Clusters[0].Servers {
		c.start(s.ID)
	}
	leader := c.transfer(payment{id: 1, amount: 10})
	damaged := leader%3 + 1

	// Pay until the follower has cut its log, so that a start needs the tables.
	next := 1
	c.waitFor("the log is cut", func() (bool, string) {
		c.load(next, 4)
		next += 4
		_, err := os.Stat(filepath.Join(c.dir, damaged.String(), "log-0000000001.seg"))
		return err != nil, ""
	})

	// Stop it, and damage every table.
	c.running[damaged].cancel()
	require.NoError(t, c.waitForExit(damaged))
	tables, err := filepath.Glob(filepath.Join(c.dir, damaged.String(), "state", "index", "*.sst"))
	require.NoError(t, err)
	require.NotEmpty(t, tables)
	for _, name := range tables {
		raw, err := os.ReadFile(name)
		require.NoError(t, err)
		raw[len(raw)/3] ^= 8
		require.NoError(t, os.WriteFile(name, raw, 0o600))
	}

	// It does not start again, and the others continue.
	c.start(damaged)
	err = c.waitForExit(damaged)
	require.ErrorIs(t, err, datadir.ErrDamaged)
	require.ErrorContains(t, err, ".sst is damaged")
	c.transfer(payment{id: 3, amount: 10})
}
