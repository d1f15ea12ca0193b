package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/storage/datadir"
)

// TestVanishedFilesStopTheServer moves or swaps the files of a running server. The server must
// exit, or it would acknowledge writes to files that a restart will not find. It must start again
// once the files are back.
func TestVanishedFilesStopTheServer(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	for id := c.topology.Clusters[0].Servers[0].ID; id <= 3; id++ {
		c.start(id)
	}
	c.transfer(1, 10)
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
		away := filepath.Join(c.dir, "away")
		if err := os.Rename(test.path, away); err != nil {
			t.Fatal(err)
		}
		if test.inPlace != nil {
			if err := test.inPlace(test.path, away); err != nil {
				t.Fatal(err)
			}
		}
		err := c.waitForExit(3)
		if !Gone(err) || !strings.Contains(err.Error(), test.path) || !strings.Contains(err.Error(), "raftbank replace 3") {
			t.Fatalf("%s: got %v, want %v", test.name, err, datadir.ErrGone)
		}
		if err := os.RemoveAll(test.path); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(away, test.path); err != nil {
			t.Fatal(err)
		}
		c.start(3)
		c.waitFor("server 3 to serve again", func() (bool, string) {
			reply, err := c.ask(3, &wire.BalanceRequest{Accounts: []shard.Account{1}})
			return err == nil && reply.Status == wire.StatusOK, test.name
		})
		c.transfer(byte(2+i), 10)
	}
}
