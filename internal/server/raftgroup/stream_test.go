package raftgroup

import (
	"slices"
	"testing"

	"raftbank/internal/core/wire"
)

const streamedParts = 200

// link returns which of a round trip's parts arrive, given the position that the receiver wants.
type link func(parts []*wire.CheckpointPart, wanted uint64) []*wire.CheckpointPart

// fetchOver copies a checkpoint with a round trip of one tick. It returns the number of round trips
// and of parts sent.
func fetchOver(t *testing.T, arrive link) (trips int, sent uint64) {
	c, leader, follower, source, intake := newClusterWithLaggingFollower(t)
	source.manifest.HeadBytes = streamedParts
	var parts []*wire.CheckpointPart
	c.drop = func(l envelope) bool {
		p, ok := l.m.(*wire.CheckpointPart)
		if ok {
			parts = append(parts, p)
		}
		return ok
	}
	for ; len(c.installs) == 0 && trips < 2*streamedParts; trips++ {
		if len(parts) > maxParts {
			t.Fatalf("%d parts are in flight", len(parts))
		}
		for _, p := range arrive(parts, uint64(len(intake.head))) {
			c.members[follower].Step(leader, p)
		}
		parts = nil
		c.tick(1)
	}
	if len(intake.head) != streamedParts || !slices.IsSorted(intake.head) {
		t.Fatalf("fetched %v, want %d parts in order", intake.head, streamedParts)
	}
	return trips, c.members[leader].Counters["snapshot_parts_sent"]
}

func TestSeveralPartsAreInFlightInAnyOrder(t *testing.T) {
	for _, reversed := range []bool{false, true} {
		trips, sent := fetchOver(t, func(parts []*wire.CheckpointPart, _ uint64) []*wire.CheckpointPart {
			if reversed {
				slices.Reverse(parts)
			}
			return parts
		})
		if trips > streamedParts/6 || sent != streamedParts {
			t.Errorf("reversed %t: %d round trips and %d parts", reversed, trips, sent)
		}
	}
}

// Receivers of earlier releases drop every part but the one that they want.
func TestOldReceiverPausesOnceForALostPart(t *testing.T) {
	lost := false
	trips, sent := fetchOver(t, func(parts []*wire.CheckpointPart, wanted uint64) (taken []*wire.CheckpointPart) {
		for _, p := range parts {
			if p.Position == streamedParts/2 && !lost {
				lost = true
			} else if p.Position == wanted {
				taken = append(taken, p)
				wanted++
			}
		}
		return taken
	})
	if trips > streamedParts/5+askTicks || sent > streamedParts+maxParts {
		t.Errorf("%d round trips and %d parts", trips, sent)
	}
}

// Sources of earlier releases keep one request per member, and send only that part.
func TestOldSourceGetsOneRequestAtATime(t *testing.T) {
	c, leader, follower, source, intake := newClusterWithLaggingFollower(t)
	var asked []uint64
	c.drop = func(l envelope) bool {
		ask, ok := l.m.(*wire.CheckpointAsk)
		if !ok {
			return false
		}
		if ask.Position != uint64(len(intake.head)) {
			t.Errorf("asked for part %d with %d parts taken", ask.Position, len(intake.head))
		}
		asked = append(asked, ask.Position)
		data, _, _ := source.Part(ask.Kind, ask.Position, 1)
		c.bus = append(c.bus, envelope{from: leader, to: follower, m: &wire.CheckpointPart{
			Shard: 1, From: c.members[leader].id, Manifest: source.manifest,
			Kind: ask.Kind, Position: ask.Position, Data: data, Sum: wire.PartChecksum(data),
		}})
		return true
	}
	c.tick(5)
	if len(c.installs) != 1 || !slices.Equal(asked, []uint64{0, 1, 2, 3, 4}) {
		t.Errorf("installed by %v after requests for %v", c.installs, asked)
	}
}
