package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// fakeSource offers a checkpoint whose parts are single bytes.
type fakeSource struct {
	manifest wire.Manifest
	pins     int
}

func (s *fakeSource) Pin() (wire.Manifest, bool, error) {
	s.pins++
	return s.manifest, true, nil
}

func (s *fakeSource) Part(kind wire.PartKind, position uint64, _ int) ([]byte, bool, error) {
	if kind != wire.PartHead || position >= s.manifest.HeadBytes {
		return nil, false, nil
	}
	return []byte{byte(position)}, true, nil
}

func (s *fakeSource) Unpin() error { return nil }

// fakeIntake receives a checkpoint that consists only of a head.
type fakeIntake struct {
	target wire.Manifest
	head   []byte
	drops  int
}

func (i *fakeIntake) Aim(m wire.Manifest) (bool, error) {
	if m != i.target {
		i.target, i.head = m, nil
	}
	return true, nil
}

func (i *fakeIntake) Work(int) error { return nil }

func (i *fakeIntake) Wants() (wire.PartKind, uint64) {
	if i.Complete() {
		return wire.PartNone, 0
	}
	return wire.PartHead, uint64(len(i.head))
}

func (i *fakeIntake) Take(p *wire.CheckpointPart) (bool, error) {
	if p.Position != uint64(len(i.head)) || wire.PartChecksum(p.Data) != p.Sum {
		return false, nil
	}
	i.head = append(i.head, p.Data...)
	return true, nil
}

func (i *fakeIntake) Complete() bool         { return uint64(len(i.head)) == i.target.HeadBytes }
func (i *fakeIntake) Done() (uint64, uint64) { return uint64(len(i.head)), i.target.HeadBytes }

func (i *fakeIntake) Drop() error {
	i.drops++
	return nil
}

// newClusterWithLaggingFollower returns a cluster with a restarted follower whose missing entries
// the leader has already compacted.
func newClusterWithLaggingFollower(t *testing.T) (b *cluster, leader, follower shard.ServerID, source *fakeSource, intake *fakeIntake) {
	b = newCluster(t, 3).boot()
	leader = b.leader()
	follower = leader%3 + 1
	b.kill(follower)
	for range 20 {
		b.commit()
	}
	r := b.members[leader]
	index, term := r.state.Applied()
	source = &fakeSource{manifest: wire.Manifest{Index: index, Term: term, HeadBytes: 5}}
	r.options.Source = source
	require.NoError(t, b.logs[leader].Compact(index))
	intake = &fakeIntake{}
	b.start(follower)
	b.members[follower].options.Intake = intake
	return b, leader, follower, source, intake
}

// A follower whose next entry has been compacted fetches a checkpoint part by part and installs it,
// despite duplicated and damaged parts. Meanwhile the leader must keep the log after that
// checkpoint.
func TestCheckpointIsFetchedInParts(t *testing.T) {
	b, leader, follower, source, intake := newClusterWithLaggingFollower(t)

	// The network duplicates three parts, and damages one.
	copies, damaged := 0, false
	b.drop = func(l envelope) bool {
		m, ok := l.m.(*wire.CheckpointPart)
		if !ok {
			return false
		}
		if copies < 3 {
			copies++
			b.bus = append(b.bus, l)
		}
		if m.Position == 2 && !damaged {
			damaged = true
			m.Sum++
		}
		return false
	}

	// Even a newer checkpoint does not let the leader cut the log that the follower will need.
	b.members[leader].Checkpointed(source.manifest.Index+100, source.manifest.Term)
	for range 200 {
		b.tick(1)
		if r := b.members[leader]; r.feeder.hasPin {
			all, live := r.CompactionLimits()
			require.LessOrEqual(t, all, source.manifest.Index)
			require.LessOrEqual(t, live, source.manifest.Index)
		}
	}

	// The follower has taken each of the five parts once, and installed the checkpoint.
	require.Equal(t, []shard.ServerID{follower}, b.installs)
	require.Equal(t, []byte{0, 1, 2, 3, 4}, intake.head)
	require.True(t, damaged)
	require.NotZero(t, b.members[leader].Counters["snapshot_parts_sent"])
	require.Equal(t, uint64(5), b.members[follower].Counters["snapshot_parts_taken"])
}

// A follower whose requests for a checkpoint are dropped keeps asking, and completes the fetch once
// they get through.
func TestLostCheckpointRequestsAreRetried(t *testing.T) {
	b, _, _, _, intake := newClusterWithLaggingFollower(t)
	asks := 0
	b.drop = func(l envelope) bool {
		if _, ok := l.m.(*wire.CheckpointAsk); ok {
			asks++
			return true
		}
		return false
	}
	b.tick(30)
	first := asks
	require.NotZero(t, first, "nothing was asked for")
	b.tick(400)
	require.GreaterOrEqual(t, asks, first+20)
	b.drop = nil
	b.tick(60)
	require.True(t, intake.Complete(), "the fetch did not finish once requests got through")
}

// A member no longer holds back compaction once it has been silent for Options.SilentTicks.
func TestSilentMemberStopsBlockingCompaction(t *testing.T) {
	b := newCluster(t, 3)
	b.silent = 50
	b.boot()
	leader := b.leader()
	silent := leader%3 + 1

	// The oldest checkpoint, which is server 1's, limits the compaction.
	for _, s := range b.shard.Servers {
		b.members[s.ID].Checkpointed(uint64(10+s.ID), 1)
	}
	b.tick(1)
	least := 11
	all, live := b.members[leader].CompactionLimits()
	require.Equal(t, uint64(least), all)
	require.Equal(t, uint64(least), live)

	// One member falls silent, and the others advance. After 45 ticks, it still counts as live.
	b.kill(silent)
	for _, s := range b.shard.Servers {
		if s.ID != silent {
			b.members[s.ID].Checkpointed(100, 1)
		}
	}
	b.tick(45)
	_, live = b.members[leader].CompactionLimits()
	require.Equal(t, uint64(10+silent), live)

	// After 55 ticks, it does not.
	b.tick(10)
	all, live = b.members[leader].CompactionLimits()
	require.Equal(t, uint64(10+silent), all)
	require.Equal(t, uint64(100), live)
}

// A leader that is cut off learns the index of a member's checkpoint. That acknowledges the
// leader's entry at this index only if the terms match. Otherwise the checkpoint covers a different
// entry.
func TestCheckpointOfAnotherTermAcknowledgesNothing(t *testing.T) {
	for _, same := range []bool{false, true} {
		b := newCluster(t, 3).boot()
		old := b.leader()
		other := old%3 + 1
		b.cut[old] = true
		require.NoError(t, b.members[old].Propose([]byte("alone")))
		b.settle()
		last, err := b.logs[old].LastIndex()
		require.NoError(t, err)
		term, _ := b.logs[old].Term(last)
		if !same {
			term++
		}
		b.members[old].Step(other, &wire.Checkpoint{
			Shard: 1, From: RaftID(other, 100+uint32(other)), Index: last, Term: term,
		})
		b.settle()
		require.Equal(t, same, b.members[old].commit() == last, "same term: %t", same)
	}
}
