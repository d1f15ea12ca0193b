package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// Replicas compare their state hashes. A replica reports a mismatch with one member in its status,
// and stops if it differs from the majority.
func TestDivergedStateIsDetected(t *testing.T) {
	b := newCluster(t, 3).boot()
	for range 80 {
		b.commit()
	}
	b.tick(2*checkpointEveryTicks + 2)
	one := b.leader()%3 + 1
	r := b.members[one]
	points := r.state.Hashes()
	require.NotEmpty(t, points, "no hash point after 80 entries")
	point := points[len(points)-1]
	for _, s := range b.up() {
		require.Empty(t, b.members[s].Note(), "server %s of a healthy bank", s)
	}
	tell := func(from uint64, p ledger.HashPoint) {
		r.Step(ServerOf(from), &wire.Checkpoint{Shard: 1, From: from, Point: p})
		b.settle()
	}
	var others []uint64
	for _, id := range r.members.current.Voters {
		if id != r.id {
			others = append(others, id)
		}
	}

	// One member reports another hash, and then the right one.
	other := point
	other.State++
	tell(others[0], other)
	require.Contains(t, r.Note(), "different states", "one member differs")
	tell(others[0], point)
	require.Empty(t, r.Note(), "it agrees again")

	// Both other members report another hash.
	tell(others[0], other)
	tell(others[1], other)
	err := b.fatal[one]
	require.ErrorContains(t, err, "differs from that of the majority")
}
