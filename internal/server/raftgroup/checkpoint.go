package raftgroup

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// checkpointEveryTicks is how often a replica tells the others how far its checkpoint reaches, and a hash of its state: 2 s.
const checkpointEveryTicks = 40

// checkpoints is how far the durable checkpoints of the members reach, as far as this process has heard. What
// all of them hold is needed from nobody's log.
type checkpoints struct {
	reach map[uint64]uint64 // by raft id
	term  uint64            // of the entry that the own one reaches to
	heard map[uint64]uint64 // tick at which the member told it last
}

func newCheckpoints() checkpoints {
	return checkpoints{reach: map[uint64]uint64{}, heard: map[uint64]uint64{}}
}

// Checkpointed tells the group that this replica's checkpoint up to an index is durable. term is that entry's.
func (g *Group) Checkpointed(index, term uint64) {
	g.checkpoints.reach[g.id], g.checkpoints.term = index, term
	g.tellCheckpoint()
}

// Needless returns the highest index that every member's checkpoint holds: entries up to it may be cut from
// the log. It is 0 until all members were heard of. live is the same without the members that have told nothing for
// Options.SilentTicks, and without the learners of a split: if the log up to it is cut, those fetch a checkpoint. While a
// checkpoint is being fetched from this replica, both stop at it, so that the receiver can continue from there.
//
// A learner that is catching up after a fetch does count in live. If the log grows by more than its
// limit during every fetch, it would otherwise never get past a checkpoint.
//
// On a disk that is nearly full, both count only the voters that take entries.
func (g *Group) Needless() (all, live uint64) {
	all = g.checkpoints.reach[g.id]
	if g.DiskNearlyFull() {
		for _, id := range g.members.current.Voters {
			if g.tellsCheckpoints(id) && !g.fetches(id) {
				all = min(all, g.checkpoints.reach[id])
			}
		}
		return all, all
	}
	if g.feeder.pins {
		all = min(all, g.feeder.pinned.Index)
	}
	live = all
	for _, id := range g.members.all {
		reach := g.checkpoints.reach[id]
		all = min(all, reach)
		if id == g.id || g.tellsCheckpoints(id) || g.handover.gaining(id) {
			live = min(live, reach)
		}
	}
	return all, live
}

// tellsCheckpoints reports whether a member belongs to this cluster and is not silent.
func (g *Group) tellsCheckpoints(id uint64) bool {
	return g.has(ServerOf(id)) && g.now-g.checkpoints.heard[id] <= uint64(g.options.SilentTicks)
}

func (g *Group) tellCheckpoint() {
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

// stepCheckpoint takes note of another member's checkpoint.
func (g *Group) stepCheckpoint(m *wire.Checkpoint) {
	g.compare(m.From, m.Point)
	if m.Index == 0 {
		return // it has none yet
	}
	g.checkpoints.reach[m.From], g.checkpoints.heard[m.From] = m.Index, g.now
	g.peers.note(m.From, 0, m.Index) // what a checkpoint holds was committed, and was durable in its log
	g.acknowledge(m)
}

// acknowledge tells raft what a member's checkpoint says. The acknowledgements of its entries may have been lost, or a
// rejection of long ago may have come late: a leader that believed it would look for entries that are cut by now,
// for ever. That a checkpoint holds an entry means that the member's log held it, durably, with all before it. It is this
// leader's entry only if the terms agree: a leader that was deposed and does not know it may hold another one at the
// index, which nobody has acknowledged.
func (g *Group) acknowledge(m *wire.Checkpoint) {
	if !g.IsLeader() || m.Index > g.disk.last() || g.progress(m.From).Match >= m.Index {
		return
	}
	if term, err := g.disk.log.Term(m.Index); err != nil || term != m.Term {
		return
	}
	// Step's errors concern unknown senders, which speaks has excluded.
	_ = g.node.Step(&raftpb.Message{Type: raftpb.MsgAppResp.Enum(), From: &m.From, To: &g.id, Term: new(g.Term()), Index: &m.Index})
}

// comparison is what a replica knows of the others' states. Equal index means equal state, unless
// a program or a machine is wrong. One that differs from a majority stops.
type comparison struct {
	waiting map[uint64]ledger.HashPoint // by raft id: of an index that this replica has yet to apply
	differs map[uint64]uint64           // by raft id: the index at which the states were seen to differ
}

func newComparison() comparison {
	return comparison{waiting: map[uint64]ledger.HashPoint{}, differs: map[uint64]uint64{}}
}

// compare takes another member's hash point. One that is ahead of this replica waits until it is reached; later ones come too late to
// take its place, or a replica that lags behind would never compare anything.
func (g *Group) compare(from uint64, p ledger.HashPoint) {
	c := &g.states
	if _, waits := c.waiting[from]; p.Index > 0 && !waits {
		c.waiting[from] = p
	}
	p = c.waiting[from]
	if p.Index == 0 || p.Index > g.disk.known().Index {
		return
	}
	delete(c.waiting, from)
	points := g.disk.state.Hashes()
	i := slices.IndexFunc(points, func(own ledger.HashPoint) bool { return own.Index == p.Index })
	switch {
	case i < 0:
		return // so old that it is forgotten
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
