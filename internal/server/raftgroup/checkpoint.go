package raftgroup

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// checkpointEveryTicks is how often a replica sends the index of its checkpoint and a hash of its
// state to the other members: 2 s.
const checkpointEveryTicks = 40

// purgeSilentTicks is how long after its last report a member still counts as up for a purge.
const purgeSilentTicks = 3 * checkpointEveryTicks

// checkpoints tracks the members' durable checkpoints, as far as this replica has heard of them. An
// entry that is in every member's checkpoint is no longer needed in any log.
type checkpoints struct {
	reach map[uint64]uint64 // index of each member's checkpoint, including this one's, by raft id
	term  uint64            // term of the last entry in this replica's checkpoint
	heard map[uint64]uint64 // tick of each member's last report
}

func newCheckpoints() checkpoints {
	return checkpoints{reach: map[uint64]uint64{}, heard: map[uint64]uint64{}}
}

// Checkpointed records that this replica has a durable checkpoint up to the entry with the given
// index and term, and reports it to the other members.
func (g *Group) Checkpointed(index, term uint64) {
	g.checkpoints.reach[g.id], g.checkpoints.term = index, term
	g.broadcastCheckpoint()
}

// CompactionLimits returns two indexes up to which the log may be compacted.
//
// all is the highest index that is in every member's checkpoint, so compacting up to it affects no
// member. It is 0 until every member has reported a checkpoint.
//
// live ignores the members that have been silent for Options.SilentTicks, and the learners of a
// split. If the log is compacted up to it, those may have to fetch a checkpoint. live does include
// a learner that is catching up after a fetch. Otherwise, if the log grew by more than its size
// limit during every fetch, the learner would have to fetch one checkpoint after another.
//
// While a checkpoint is being fetched from this replica, neither index exceeds that checkpoint's,
// so that the receiver can continue from the log. If the disk is nearly full, no log is kept for
// the receiver, and both indexes consider only the voters that are accepting entries.
func (g *Group) CompactionLimits() (all, live uint64) {
	all = g.checkpoints.reach[g.id]
	if g.DiskNearlyFull() {
		for _, id := range g.members.current.Voters {
			if g.reportsCheckpoints(id) && !g.needsCheckpoint(id) {
				all = min(all, g.checkpoints.reach[id])
			}
		}
		return all, all
	}
	if g.feeder.hasPin {
		all = min(all, g.feeder.pinned.Index)
	}
	live = all
	for _, id := range g.members.all {
		reach := g.checkpoints.reach[id]
		all = min(all, reach)
		if id == g.id || g.reportsCheckpoints(id) || g.handover.gaining(id) {
			live = min(live, reach)
		}
	}
	return all, live
}

// PurgeLimit returns the index up to which the log may be removed from the disk because it has
// erased text. Unlike CompactionLimits, it does not wait for the members' checkpoints to reach that
// index, which can take years in a small bank.
//
// It is 0 unless every member is up and has a checkpoint, which a member takes after an erasure. It
// is also 0 during a split, the copy of a checkpoint or an alarm, and if the disk has no room for a
// purge. Otherwise a leader keeps the entries that a member lacks. A follower cannot know which
// those are, and keeps only what it has in memory.
func (g *Group) PurgeLimit() uint64 {
	paused, _ := g.CheckpointRules()
	if paused || g.feeder.hasPin || g.fetcher.active || g.Alarm() != "" || g.DiskNearlyFull() {
		return 0
	}
	limit := g.disk.lastIndex()
	for _, id := range g.members.all {
		if id == g.id {
			continue
		}
		silent := g.now-g.checkpoints.heard[id] > purgeSilentTicks
		if silent || g.checkpoints.reach[id] == 0 || !g.inCluster(ServerOf(id)) {
			return 0
		}
		if g.IsLeader() {
			limit = min(limit, g.progress(id).Match)
		}
	}
	return limit
}

// reportsCheckpoints reports whether a member belongs to this cluster, and has reported a
// checkpoint within Options.SilentTicks.
func (g *Group) reportsCheckpoints(id uint64) bool {
	return g.inCluster(ServerOf(id)) && g.now-g.checkpoints.heard[id] <= uint64(g.options.SilentTicks)
}

// broadcastCheckpoint sends this replica's checkpoint index and latest state hash to the other
// members.
func (g *Group) broadcastCheckpoint() {
	m := wire.Checkpoint{From: g.id, Index: g.checkpoints.reach[g.id], Term: g.checkpoints.term}
	if points := g.disk.state.Hashes(); len(points) > 0 {
		m.Point = points[len(points)-1]
	}
	if m.Index == 0 && m.Point.Index == 0 {
		return
	}
	for _, s := range g.members.others() {
		m.Shard = g.shardOf(s)
		g.out.Send(s, new(m))
	}
}

// stepCheckpoint processes another member's report of its checkpoint and state hash.
func (g *Group) stepCheckpoint(m *wire.Checkpoint) {
	g.compareState(m.From, m.Point)
	if m.Index == 0 {
		return // the member has no checkpoint yet
	}
	g.checkpoints.reach[m.From], g.checkpoints.heard[m.From] = m.Index, g.now
	g.peers.note(m.From, 0, m.Index) // the entries in a checkpoint are committed and durable
	g.acknowledge(m)
}

// acknowledge passes a member's checkpoint to raft as an acknowledgement. That is valid because the
// member durably has the checkpoint's last entry and all earlier ones. It is needed because the
// real acknowledgements may have been lost, or an old rejection may have arrived late. The leader
// would then keep looking for entries that have been compacted. It is also how the leader learns
// that a member has installed a fetched checkpoint.
//
// The terms must match. A leader that has been deposed without knowing it may have a different
// entry at that index, which the member has not acknowledged.
func (g *Group) acknowledge(m *wire.Checkpoint) {
	if !g.IsLeader() || m.Index > g.disk.lastIndex() || g.progress(m.From).Match >= m.Index {
		return
	}
	if term, err := g.disk.log.Term(m.Index); err != nil || term != m.Term {
		return
	}
	// Step fails only for responses from non-members, which can safely be ignored.
	_ = g.node.Step(&raftpb.Message{Type: raftpb.MsgAppResp.Enum(), From: &m.From, To: &g.id, Term: new(g.Term()), Index: &m.Index})
}

// stateComparison compares this replica's state hashes with those of the other members. Replicas at
// the same index have the same state, unless software or hardware is faulty. A replica that differs
// from a majority stops.
type stateComparison struct {
	waiting map[uint64]ledger.HashPoint // by raft id: a hash at an index that is not applied here yet
	differs map[uint64]uint64           // by raft id: the index at which the states were seen to differ
}

func newStateComparison() stateComparison {
	return stateComparison{waiting: map[uint64]ledger.HashPoint{}, differs: map[uint64]uint64{}}
}

// compareState compares another member's state hash with this replica's hash at the same index. A
// hash that is ahead of this replica is kept until a later call finds its index applied. Newer
// hashes do not replace it, because a lagging replica would then never compare anything.
func (g *Group) compareState(from uint64, p ledger.HashPoint) {
	c := &g.states
	if _, waits := c.waiting[from]; p.Index > 0 && !waits {
		c.waiting[from] = p
	}
	p = c.waiting[from]
	if p.Index == 0 || p.Index > g.disk.lastApplied().Index {
		return
	}
	delete(c.waiting, from)
	points := g.disk.state.Hashes()
	i := slices.IndexFunc(points, func(own ledger.HashPoint) bool { return own.Index == p.Index })
	switch {
	case i < 0:
		return // this replica no longer has its hash for that index
	case points[i] == p:
		delete(c.differs, from)
		return
	}
	if _, known := c.differs[from]; !known {
		c.differs[from] = p.Index
		g.out.Event(LevelError, g.differsText(from))
	}
	voters := 0
	for _, id := range g.members.current.Voters {
		if _, differs := c.differs[id]; differs {
			voters++
		}
	}
	if voters > len(g.members.current.Voters)/2 {
		g.out.Fail(fmt.Errorf("its state at entry %d differs from that of the majority of %s, which indicates a software or hardware fault. "+
			"Move its data directory aside and keep it for analysis, start the server with a new directory, and run: raftbank replace %s",
			p.Index, g.options.Cluster.Shard, g.options.Server))
	}
}

func (g *Group) differsText(id uint64) string {
	return fmt.Sprintf("server %s and server %s have different states at entry %d", g.options.Server, ServerOf(id), g.states.differs[id])
}
