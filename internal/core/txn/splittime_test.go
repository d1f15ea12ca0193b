package txn

import (
	"testing"

	"github.com/stretchr/testify/require"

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
		{name: "certified before the split", version: 1, wantNs: answerNs},
		{name: "certified after the split", version: 2, certifiedNs: 5, wantNs: 5},
		{name: "certified after the split, without a time", version: 2},
	} {
		// The transfer is sent within C1, and account 600 then moves to C4.
		c := coordinatorOf(false, "1>600")
		c.Start(nil)
		c.Sent()
		c.Expire(nil)
		routing, _ := ledger.Route(fourShards, c.Operation())
		c.Reroute(nil, &routing, fourShards)

		// C1 answers that it has committed.
		a := answerOf(c, 1, "committed")
		a.CommitNs = answerNs
		a.Vote.TimeNs = tc.certifiedNs
		a.Block = new(ring().SignAt(1, tc.version, Stamp{}, []Vote{*a.Vote}))
		c.OnAnswer(nil, 1, a)
		decision, _ := c.Decision()
		gotNs := c.Explanation().CommitNs
		require.Equal(t, DecidedCommitted, decision, tc.name)
		require.Equal(t, tc.wantNs, gotNs, tc.name)
	}
}
