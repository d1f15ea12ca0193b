package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/wire"
)

func TestFetchingVoterDoesNotStandInForAFullDisk(t *testing.T) {
	b, leader, _, _, _ := newClusterWithLaggingFollower(t)
	b.drop = func(l envelope) bool {
		_, part := l.m.(*wire.CheckpointPart)
		return part
	}
	b.tick(20)

	// The follower never gets its checkpoint, so the majority needs the leader's full disk.
	b.members[leader].SetDisk(1<<20, 1<<30)
	for tick := range 3 * snapshotTicks {
		b.tick(1)
		require.NotEmpty(t, b.members[leader].OutOfSpace(), "tick %d", tick)
	}
}
