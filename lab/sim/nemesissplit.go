package sim

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// In a split, the parent first logs a split plan, which names the child's servers. Those servers
// copy the parent's log as Raft learners. The log entry SPLIT then transfers the accounts, and the
// learners become the voters of the child. Whatever fails meanwhile, every account must belong to
// exactly one shard (docs/internals/protocol/splits.md).
//
// A split has short critical moments, which faults at random times rarely hit: the plan is logged,
// a learner is added or removed, SPLIT is written, the first server applies it, a new server
// applies it, and the child gets a leader. At each of them, a fault may be aimed at the servers
// concerned.

// aimedFaults are the faults that aim picks from. A fault that is listed twice is twice as likely.
var aimedFaults = []fault{
	faultKill, faultPower, faultStep, faultStep, faultDiskCrash, faultDiskCrash, faultPause, faultStop, faultHandOver, faultShardKill, faultShard,
	faultBank, faultIsolate, faultIsolate, faultStrand, faultPartition, faultOneWay, faultFsync, faultSlowFsync, faultWrite, faultWipe, faultBitFlip,
}

// aim may inject a fault at a critical moment of a split. The argument at is the server that has
// reached that moment, or nil. The fault most often hits that server or the parent's leader.
func (n *nemesis) aim(split shard.Split, at *server) {
	w, g := n.w, &n.w.growing
	if !g.rng.chance(g.aimedFaultChance) {
		return
	}
	f := pick(g.rng, aimedFaults)
	s := pick(g.rng, w.serversOf(pick(g.rng, []shard.ID{split.Parent, split.Child})))
	if leader := slices.IndexFunc(w.serversOf(split.Parent), func(s *server) bool { return s.leads }); leader >= 0 && g.rng.chance(0.3) {
		s = w.serversOf(split.Parent)[leader]
	} else if at != nil && g.rng.chance(0.6) {
		s = at
	}
	w.after(g.rng.between(0, pick(g.rng, []int64{0, 0, 5 * millisecond, 300 * millisecond})), func() {
		if w.faultsStopped || w.loss.struck || w.now < n.shieldUntil {
			return
		}
		if g.rng.chance(0.15) {
			n.separate(split)
		} else if w.o.allowsFault(f) {
			before := w.faultCount(f)
			n.cause(f, s)
			if w.faultCount(f) > before { // a fault that takes effect later may miss the moment
				w.countFault(faultAimed)
			}
		}
	})
}

// separate cuts some or all of a child's servers off from their parent.
func (n *nemesis) separate(split shard.Split) {
	var c links
	for _, s := range n.w.serversOf(split.Child) {
		if n.w.growing.rng.chance(0.3) {
			continue
		}
		n.w.tracef(s.name(), "is cut off from %s", split.Parent)
		for _, p := range n.w.serversOf(split.Parent) {
			c = append(c, [2]int{int(s.id), int(p.id)}, [2]int{int(p.id), int(s.id)})
		}
	}
	n.countIfCut(faultAimed, c)
	n.cut(c)
	n.scheduleEnd(func() { n.reconnect(c) })
}

// aimAtSplitWrite is called with the entries that a server writes to its log, committed or not. It
// may inject a fault if SPLIT is among them.
func (n *nemesis) aimAtSplitWrite(s *server, entries []*raftpb.Entry) {
	plan := n.w.check.truthFollowedBy(s).ref.handover
	if plan == nil {
		return
	}
	if slices.ContainsFunc(entries, func(e *raftpb.Entry) bool {
		return e.GetType() == raftpb.EntryNormal && ledger.IsSplitEntry(e.GetData())
	}) {
		n.aim(plan.Split, s)
		if s.leads {
			n.w.load.raceWithSplit(s)
		}
	}
}

// emptyLater may give an empty disk to a server that has lost its disk, and whose shard is only
// planned so far. Before SPLIT, the parent's leader adds such a server as a learner automatically.
// If the server gets no disk, the operator cancels the plan.
func (n *nemesis) emptyLater(s *server) {
	rng := n.w.growing.rng
	if !rng.chance(0.7) {
		return
	}
	n.w.after(rng.between(0, second), func() {
		if !s.lost {
			return
		}
		n.w.tracef(s.name(), "gets an empty disk")
		n.w.count("split", "learners that started over with an empty disk", 1)
		s.disk.wipe()
		s.lost, s.suspect, s.synced = false, string(faultWipe), synced{}
		s.start()
	})
}
