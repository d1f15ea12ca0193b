package raftgroup

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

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
		require.LessOrEqual(t, len(parts), maxParts)
		for _, p := range arrive(parts, uint64(len(intake.head))) {
			c.members[follower].Step(leader, p)
		}
		parts = nil
		c.tick(1)
	}
	require.Len(t, intake.head, streamedParts)
	require.True(t, slices.IsSorted(intake.head), "parts %v", intake.head)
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
		require.LessOrEqual(t, trips, streamedParts/6, "reversed %t", reversed)
		require.Equal(t, uint64(streamedParts), sent, "reversed %t", reversed)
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
	require.LessOrEqual(t, trips, streamedParts/5+askTicks)
	require.LessOrEqual(t, sent, uint64(streamedParts+maxParts))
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
		require.Equal(t, uint64(len(intake.head)), ask.Position)
		asked = append(asked, ask.Position)
		data, _, _ := source.Part(ask.Kind, ask.Position, 1)
		c.bus = append(c.bus, envelope{from: leader, to: follower, m: &wire.CheckpointPart{
			Shard: 1, From: c.members[leader].id, Manifest: source.manifest,
			Kind: ask.Kind, Position: ask.Position, Data: data, Sum: wire.PartChecksum(data),
		}})
		return true
	}
	c.tick(5)
	require.Len(t, c.installs, 1)
	require.Equal(t, []uint64{0, 1, 2, 3, 4}, asked)
}
