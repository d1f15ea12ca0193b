//go:build upgrade

package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// TestCheckpointIsCopiedBetweenVersions replaces a server of a release's cluster with one of this
// version, and then the other way round.
func TestCheckpointIsCopiedBetweenVersions(t *testing.T) {
	u := &upgrade{t: t}
	var err error
	u.new, err = newProgram()
	u.must(err)
	u.old, err = releases[len(releases)-1].program()
	u.must(err)
	ports, err := freeport.Take(3)
	u.must(err)
	cluster := shard.Cluster{Shard: 1, Range: shard.Range{First: 1, Last: streamedAccounts}}
	for i, port := range ports {
		cluster.Servers = append(cluster.Servers, shard.Server{ID: shard.ServerID(i + 1), Addr: fmt.Sprintf("127.0.0.1:%d", port)})
	}
	u.Bank, err = process.NewBank(u.old, t.TempDir(), &shard.Topology{OpeningBalance: 1e6, Clusters: []shard.Cluster{cluster}})
	u.must(err)
	defer func() { u.must(u.Close()) }()
	u.Flags = []string{"--log-segment", "1", "--checkpoint-size", "1"}
	u.must(u.Start(u.All()...))
	u.serving(u.All()...)
	for _, n := range u.All() {
		_, err = process.Await(runBound, "the log is cut", func() (bool, string) {
			if _, err := os.Stat(filepath.Join(u.DataDir(n), "log-0000000001.seg")); err != nil {
				return true, ""
			}
			u.payUntilCheckpoint()
			return false, fmt.Sprintf("server %d has its first segment", n)
		})
		u.must(err)
	}
	u.replaceFollower(u.new)
	u.restartAll(u.new)
	u.replaceFollower(u.old)
}

// replaceFollower replaces a follower with an empty server, which must fetch many parts.
func (u *upgrade) replaceFollower(program string) {
	leader, err := u.Leader(1, 0)
	u.must(err)
	n := leader%3 + 1
	u.must(u.Kill(n))
	u.must(os.RemoveAll(u.DataDir(n)))
	u.Program = program
	u.must(u.Start(n))
	u.run(0, fmt.Sprint("replace ", n))
	u.serving(u.All()...)
	status := u.Status()
	if parts := status.Cluster(1).Servers[n-1].Counters["snapshot_parts_taken"]; parts < 8 {
		u.t.Fatalf("%s has fetched only %d parts", program, parts)
	}
	u.run(0, "check conservation")
}
