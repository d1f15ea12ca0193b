//go:build upgrade

package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"raftbank/lab/fixtures/process"
)

// TestCheckpointIsCopiedBetweenVersions replaces a server of a release's cluster with one of this
// version, and then the other way round.
func TestCheckpointIsCopiedBetweenVersions(t *testing.T) {
	u := lastRelease(t, oneCluster(t, 3, streamedAccounts, 1e6), "--log-segment", "1", "--checkpoint-size", "1")
	for _, n := range u.All() {
		_, err := process.Await(runBound, "the log is cut", func() (bool, string) {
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
