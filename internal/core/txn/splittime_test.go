package txn

import (
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// TestCommitTimeAfterASplit: a split makes a single-shard transfer cross-shard while its answer is
// outstanding. The answer's own time counts only if the certificate is from before the split.
func TestCommitTimeAfterASplit(t *testing.T) {
	const answerNs = 7
	for _, tc := range []struct {
		name        string
		version     shard.Version
		certifiedNs int64
		wantNs      int64
	}{
		{"certified before the split", 1, 0, answerNs},
		{"certified after the split", 2, 5, 5},
		{"certified after the split, without a time", 2, 0, 0},
	} {
		c := coordinatorOf(false, "1>600")
		c.Start(nil)
		c.Sent()
		c.Expire(nil)
		routing, _ := ledger.Route(fourShards, c.Operation())
		c.Reroute(nil, &routing, fourShards)

		a := answerOf(c, 1, "committed")
		a.CommitNs = answerNs
		a.Vote.TimeNs = tc.certifiedNs
		a.Block = new(ring().SignAt(1, tc.version, Stamp{}, []Vote{*a.Vote}))
		c.OnAnswer(nil, 1, a)
		decision, _ := c.Decision()
		gotNs := c.Explanation().CommitNs
		if decision != DecidedCommitted || gotNs != tc.wantNs {
			t.Errorf("%s: %s at %d, want committed at %d", tc.name, decision, gotNs, tc.wantNs)
		}
	}
}
