//go:build upgrade

package upgrade

import (
	"fmt"
	"testing"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/lab/fixtures/process"
)

// TestOldClientKeepsCommitTimes lets a release pay between two clusters of this version
// while none, one and both of them are at the newest format level. The bank then reports on those
// payments and gets a company account, and the release still works with it.
func TestOldClientKeepsCommitTimes(t *testing.T) { fromEachRelease(t, oldClientKeepsCommitTimes) }

func oldClientKeepsCommitTimes(_ *testing.T, u *upgrade) {
	timed := u.oldLevel >= ledger.LevelFacts
	postedNs := u.oldClientPays(timed)
	u.booksAreRefused()

	u.must(u.Kill(u.All()...))
	u.Program = u.new
	u.must(u.Start(u.All()...))
	u.serving(u.All()...)
	u.oldClientPays(timed)
	u.booksAreRefused()
	u.raise(1)
	u.oldClientPays(timed)
	u.booksAreRefused()
	u.run(0, "upgrade finish", "The upgrade is finished")
	u.oldClientPays(true)

	u.reportsOldHistory(postedNs, timed)
	u.keepsBooks()
	u.oldClientUsesBooks()
}

// raise raises the format level of one cluster.
func (u *upgrade) raise(id shard.ID) {
	_, err := process.Await(runBound, "the level is raised", func() (bool, string) {
		for _, s := range u.Topology.Cluster(id).Servers {
			reply, err := clienthook.Ask(u.t.Context(), s.Addr, &wire.ChangeRequest{
				Header: wire.Header{Request: 1, Shard: id, Placement: shard.FirstVersion}, Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)},
			})
			if err == nil && reply.Status == wire.StatusOK {
				return true, ""
			}
		}
		return false, "no server leads"
	})
	u.must(err)
}

// oldClientPays sends a transfer from C1 to C2 with the old program, and reads it with both. Both
// clusters must record the time of the last vote if timed is set, and otherwise no commit time.
// It returns the times of the two clusters' own rows for the commit.
func (u *upgrade) oldClientPays(timed bool) (postedNs []int64) {
	u.t.Helper()
	id := client.NewID()
	for _, args := range [][]string{{"transfer", "1", "1001", "1", "--id", id.String()}, {"history", "1001"}, {"audit"}} {
		o, err := process.Command(u.old, "", runBound, append(args, "--config", u.Config)...)
		u.must(err)
		if o.Code != 0 {
			u.t.Fatal(o)
		}
	}
	var commits []int64
	var lastVoteNs int64
	_, err := process.Await(runBound, "both clusters have committed", func() (bool, string) {
		r, err := u.Client.GetTransfer(u.t.Context(), id)
		commits, postedNs = nil, nil
		for _, s := range r.Shards {
			if len(s.Entries) == 2 {
				lastVoteNs, commits = max(lastVoteNs, s.Entries[0].TimeNs), append(commits, s.Entries[1].CommitNs)
				postedNs = append(postedNs, s.Entries[1].TimeNs)
			}
		}
		return len(commits) == 2, fmt.Sprintf("%+v %v", r, err)
	})
	u.must(err)
	if !timed {
		lastVoteNs = 0
	}
	if commits[0] != lastVoteNs || commits[1] != lastVoteNs {
		u.t.Errorf("the clusters have the commit times %v, want %d", commits, lastVoteNs)
	}
	return postedNs
}
