package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/wire"
)

// TestPeerBehindTheFirstEntryIsNotRolledBack: where a log begins proves nothing about what the
// other servers have acknowledged. It may have been cut without them, or have lost a segment.
func TestPeerBehindTheFirstEntryIsNotRolledBack(t *testing.T) {
	c, leader, follower, _, _ := newClusterWithLaggingFollower(t)
	for _, m := range c.answer(leader, follower, c.members[follower].probe()) {
		if reply, ok := m.(*wire.ProbeReply); ok {
			require.Equal(t, wire.VerdictOK, reply.Verdict, "a follower with all that it acknowledged is refused")
			return
		}
	}
	t.Fatal("the probe was not answered")
}
