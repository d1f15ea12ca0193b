package raftgroup

import (
	"testing"

	"raftbank/internal/core/wire"
)

func TestFetchingVoterDoesNotStandInForAFullDisk(t *testing.T) {
	b, leader, follower, _, _ := newClusterWithLaggingFollower(t)
	b.drop = func(l envelope) bool {
		_, part := l.m.(*wire.CheckpointPart)
		return part
	}
	b.tick(20)
	b.members[leader].SetDisk(1<<20, 1<<30)
	for tick := range 3 * snapshotTicks {
		b.tick(1)
		if b.members[leader].OutOfSpace() == "" {
			t.Fatalf("after %d ticks the leader takes transfers, although server %s %s", tick, follower, b.members[follower].Note())
		}
	}
}
