package raftgroup

import (
	"strings"
	"testing"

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
	if len(points) == 0 {
		t.Fatal("no hash point after 80 entries")
	}
	point := points[len(points)-1]
	for _, s := range b.up() {
		if n := b.members[s].Note(); n != "" {
			t.Errorf("server %s of a healthy bank: %q", s, n)
		}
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
	other := point
	other.State++
	tell(others[0], other)
	if n := r.Note(); !strings.Contains(n, "different states") {
		t.Errorf("one member differs: %q", n)
	}
	tell(others[0], point)
	if n := r.Note(); n != "" {
		t.Errorf("it agrees again: %q", n)
	}
	tell(others[0], other)
	tell(others[1], other)
	if err := b.fatal[one]; err == nil || !strings.Contains(err.Error(), "differs from that of the majority") {
		t.Errorf("a majority differs: %v", err)
	}
}
