package daemon

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/lab/fixtures/skip"
)

// TestVanishedFilesStopTheServer moves or swaps the files of a running server. The server must
// exit, or it would acknowledge writes to files that a restart will not find. It must start again
// once the files are back.
func TestVanishedFilesStopTheServer(t *testing.T) {
	skip.Slow(t)
	t.Parallel()
	c := newCluster(t)
	for id := c.topology.Clusters[0].Servers[0].ID; id <= 3; id++ {
		c.start(id)
	}
	c.transfer(payment{id: 1, amount: 10})
	dir := filepath.Join(c.dir, "3")
	segment := filepath.Join(dir, "log-0000000001.seg")
	for i, test := range []struct {
		name, path string
		inPlace    func(path, away string) error // creates a substitute at path; may be nil
	}{
		{"the directory", dir, nil},
		{"an empty directory in its place", dir, func(path, _ string) error { return os.Mkdir(path, 0o700) }},
		{"a copy in its place", dir, func(path, away string) error { return os.CopyFS(path, os.DirFS(away)) }},
		{"IDENTITY", filepath.Join(dir, "IDENTITY"), nil},
		{"MEMBERS", filepath.Join(dir, "MEMBERS"), nil},
		{"a segment of the log", segment, nil},
		{"a copy of the segment", segment, func(path, away string) error {
			b, err := os.ReadFile(away)
			if err == nil {
				err = os.WriteFile(path, b, 0o600)
			}
			return err
		}},
		{"the id index", filepath.Join(dir, "state", "index"), nil},
	} {
		// Move the file away. The server exits, and names the file and the remedy.
		away := filepath.Join(c.dir, "away")
		require.NoError(t, os.Rename(test.path, away))
		if test.inPlace != nil {
			require.NoError(t, test.inPlace(test.path, away))
		}
		err := c.waitForExit(3)
		require.True(t, Gone(err), "%s: %v", test.name, err)
		require.ErrorContains(t, err, test.path, test.name)
		require.ErrorContains(t, err, "raftbank replace 3", test.name)

		// Put it back. The server starts again.
		require.NoError(t, os.RemoveAll(test.path))
		require.NoError(t, os.Rename(away, test.path))
		c.start(3)
		c.waitFor("server 3 to serve again", func() (bool, string) {
			reply, err := c.ask(3, &wire.BalanceRequest{Accounts: []shard.Account{1}})
			return err == nil && reply.Status == wire.StatusOK, test.name
		})
		c.transfer(payment{id: byte(2 + i), amount: 10})
	}
}
