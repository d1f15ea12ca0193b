package raftgroup

import (
	"cmp"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// Timing in ticks of the caller (50 ms on a server).
const (
	ElectionTicks  = 10 // 500 ms to 1 s, jittered by the library
	HeartbeatTicks = 1
)

// inflightBytes is how much a leader sends a follower ahead of its acknowledgements. A link holds twice as much unsent, and drops the rest.
const inflightBytes = 16 << 20

// Options configure a Group.
type Options struct {
	Server      shard.ServerID
	Cluster     *shard.Cluster // the servers of the shard
	Incarnation uint32         // of the data directory
	Founders    []uint64       // founding raft ids, sorted; entries of raft have changed them since
	Log         raft.Storage
	State       State
	// Parent is the cluster that this one is split from; nil for a founding cluster.
	Parent *shard.Cluster
	// Random is any number, another one at each start. The child's first term is drawn from it.
	Random uint64
	// Alarm is the alarm that a former process of this server raised (Output.Alarm), "" for none.
	Alarm string
	// DoubtTerm is the last term in which the server can have acknowledged a block that its log has
	// discarded; 0: there is no such block.
	DoubtTerm uint64
	// Source is read by replicas that are too far behind for the log, Intake takes what this one fetches when it is. nil: not
	// possible.
	Source Source
	Intake Intake

	PartBytes    int // a part of a checkpoint that another replica fetches, default 256 KiB
	PartsPerTick int // bytes of such parts that leave in a tick, default 3.2 MiB: 64 MiB/s
	SilentTicks  int // after which a member's checkpoint does not keep the log from being cut, default 600 (30 s)
}

// RaftID makes the raft id of a server's incarnation.
func RaftID(s shard.ServerID, incarnation uint32) uint64 {
	return uint64(s)<<32 | uint64(incarnation)
}

// ServerOf returns the server of a raft id.
func ServerOf(raftID uint64) shard.ServerID { return shard.ServerID(raftID >> 32) }

// Entry is a committed entry that somebody has proposed.
type Entry struct {
	Index, Term uint64
	Data        []byte
}

// Group is one shard's consensus, as one replica takes part in it. One goroutine owns it.
type Group struct {
	*core
	members     *members
	replacement *replacement
	handover    *handover
	learner     *learner
	feeder      *feeder
	fetcher     *fetcher
	doubt       *doubt
	peers       peerMemory
	checkpoints checkpoints
	states      comparison
	reads       readPoints
	appends     appends
	ready       *raft.Ready
	durable     uint64 // last index on this replica's disk
	// startCommit is the commit index of the HardState at start: until it is applied the replica replays.
	startCommit uint64
	clocks      map[shard.ServerID]int64 // what the servers' clocks said last, this one's too
	disks       disks
	fitness     fitness
}

// New returns a group over a log and what was applied of it. out gets what is to leave.
// Errors: ErrReplaced, and what raft finds wrong with the log.
func New(o Options, out *Output) (*Group, error) {
	o.PartBytes = cmp.Or(o.PartBytes, 256<<10)
	o.PartsPerTick = cmp.Or(o.PartsPerTick, 3200<<10)
	o.SilentTicks = cmp.Or(o.SilentTicks, 600)
	c := &core{
		disk: evidence{o.Log, o.State}, options: o, id: RaftID(o.Server, o.Incarnation), out: out, alarm: o.Alarm,
		Counters: map[string]uint64{},
	}
	g := &Group{core: c, members: newMembers(c), feeder: newFeeder(c), fetcher: &fetcher{core: c},
		peers: newPeerMemory(), checkpoints: newCheckpoints(), states: newComparison(), reads: readPoints{core: c}, clocks: map[shard.ServerID]int64{},
		appends: appends{core: c, sent: map[uint64]sentAppend{}}, disks: disks{told: map[shard.ServerID]scarce{}}}
	g.fetcher.members, g.fetcher.disks = g.members, &g.disks
	g.fitness.reports = map[shard.ServerID]fitReport{}
	g.doubt = &doubt{core: c, abandoned: &abandoned{}, term: o.DoubtTerm, reports: map[uint64]logReport{}}
	g.replacement = newReplacement(g.members, g.feeder, &g.reads.distance)
	g.handover, g.learner = &handover{core: c, reports: map[shard.ServerID]report{}, gains: map[uint64]gain{}}, newLearner(c)
	if slices.Contains(g.members.current.Removed, g.id) {
		return nil, replacedError(o.Server)
	}
	hs, _, err := o.Log.InitialState()
	if err != nil {
		return nil, fmt.Errorf("read the log's initial state: %w", err)
	}
	g.startCommit, g.durable = hs.GetCommit(), g.disk.last()
	g.ballot = ballotOf(hs)
	if err := g.startNode(); err != nil {
		return nil, err
	}
	return g, nil
}

// startNode starts raft on the log, with the applied membership.
func (g *Group) startNode() error {
	node, err := raft.NewRawNode(&raft.Config{
		ID:                        g.id,
		ElectionTick:              ElectionTicks,
		HeartbeatTick:             HeartbeatTicks,
		Storage:                   raftStorage{g.disk.log, g},
		Applied:                   g.disk.known().Index,
		MaxSizePerMsg:             1 << 20,
		MaxCommittedSizePerReady:  8 << 20,
		MaxInflightMsgs:           256,
		MaxInflightBytes:          inflightBytes,
		CheckQuorum:               true,
		PreVote:                   true,
		ReadOnlyOption:            raft.ReadOnlySafe,
		Logger:                    quietLogger{},
		DisableProposalForwarding: true,
	})
	if err != nil {
		return fmt.Errorf("start raft for %s: %w", g.options.Cluster.Shard, err)
	}
	g.node = node
	return nil
}

// Tick advances all timers by one tick.
func (g *Group) Tick() {
	g.now++
	if g.alarm != "" {
		if g.now%alarmEveryTicks == 0 {
			g.tellAlarm()
		}
		return
	}
	g.tickAbandoned()
	g.tickDoubt()
	g.node.Tick()
	g.reads.retry()
	if g.now%checkpointEveryTicks == 0 {
		g.tellCheckpoint()
		g.tellDisk()
	}
	g.feeder.tick()
	g.fetcher.tick()
	copy(g.commits[1:], g.commits[:])
	g.commits[0] = g.commit()
	g.replacement.completePair()
	g.handover.tick()
	g.tickLearner()
	g.tickFitness()
}

// Step takes a message of another server. It returns false for one that is not about consensus.
func (g *Group) Step(from shard.ServerID, m wire.Message) bool {
	switch m := m.(type) {
	case *wire.Probe:
		g.stepProbe(from, m)
	case *wire.Raft:
		g.stepRaft(from, m)
	case *wire.ProbeReply:
		g.stepProbeReply(from, m)
	case *wire.Checkpoint:
		if g.speaks(from, m.Shard, m.From) {
			g.stepCheckpoint(m)
		}
	case *wire.CheckpointAsk:
		if g.speaks(from, m.Shard, m.From) {
			g.stepAsk(m)
		}
	case *wire.CheckpointPart:
		if m.Shard == g.shardOf(from) && ServerOf(m.From) == from {
			g.fetcher.take(m)
		}
	case *wire.Reply:
		switch {
		case m.Request != 0:
			return false
		case m.Status == wire.StatusBusy:
			g.stepDisk(from, m)
		default:
			g.stepAlarm(from, m)
		}
	default:
		return false
	}
	return true
}

// speaks reports whether a message of a raft id is taken: it comes from that member, whose directory was not rolled back.
func (g *Group) speaks(from shard.ServerID, s shard.ID, id uint64) bool {
	if g.inParent(from) && !g.following() {
		return false
	}
	ours := s == g.shardOf(from) && ServerOf(id) == from
	if ours && g.members.takes(id) {
		return !g.refuses(id)
	}
	g.Counters["wrong_incarnation"]++
	if ours && g.has(from) {
		g.meet(id)
	}
	return false
}

// HasWork reports whether a turn would do anything.
func (g *Group) HasWork() bool { return g.node.HasReady() || !g.out.Empty() || g.appends.due() }

// Turn begins a turn: the output gets what may be sent before the write, and what must be written. apply gets the committed
// entries that are durable here already.
func (g *Group) Turn(apply func(Entry)) {
	if g.ready != nil {
		panic("raftgroup: Turn before Persisted")
	}
	g.sampleDistance()
	g.sendRaft(g.appends.takeDue(), func(*raftpb.Message) bool { return true })
	if !g.node.HasReady() {
		return
	}
	rd := g.node.Ready()
	g.ready = &rd
	g.tellRole(rd.SoftState)
	g.sendRaft(rd.Messages, func(m *raftpb.Message) bool { return early(m.GetType()) && !g.appends.repeats(m) && !g.appends.wait(m) })
	if len(rd.Entries) > 0 {
		g.durable = min(g.durable, rd.Entries[0].GetIndex()-1)
	}
	g.apply(apply)
	g.reads.answered(rd.ReadStates)
	if !raft.IsEmptyHardState(rd.HardState) {
		g.out.HardState = rd.HardState
	}
	g.out.Entries, g.out.Sync = rd.Entries, rd.MustSync
}

// Persisted ends the turn after its write. apply gets the committed entries that it made durable.
func (g *Group) Persisted(apply func(Entry)) {
	rd := g.ready
	if rd == nil {
		return
	}
	if n := len(rd.Entries); n > 0 {
		g.durable = rd.Entries[n-1].GetIndex()
	}
	g.apply(apply)
	g.sendRaft(rd.Messages, func(m *raftpb.Message) bool { return !early(m.GetType()) })
	if !raft.IsEmptyHardState(rd.HardState) && ballotOf(rd.HardState) != g.ballot {
		g.ballot = ballotOf(rd.HardState)
		g.out.Mark = true
	}
	g.ready = nil
	g.node.Advance(*rd)
	if g.learner.restart {
		g.changeSides()
	}
}

// apply applies the committed entries of the present Ready that are durable here: those of consensus itself, others by do.
func (g *Group) apply(do func(Entry)) {
	applied, _ := g.disk.state.Applied()
	for _, e := range g.ready.CommittedEntries {
		index, term := e.GetIndex(), e.GetTerm()
		switch {
		case index <= applied:
			continue
		case index > g.durable || g.out.Fatal != nil || g.learner.restart:
			return
		case e.GetType() == raftpb.EntryConfChange:
			g.applyMembers(e)
		case len(e.GetData()) == 0:
			g.replacement.applied(index, term)
			g.disk.state.Skip(index, term)
		case g.following():
			g.learner.apply(Entry{Index: index, Term: term, Data: e.GetData()}, do)
		default:
			do(Entry{Index: index, Term: term, Data: e.GetData()})
		}
	}
}

// Propose gives an entry to raft, which copies it. It returns raft.ErrProposalDropped if too much is on its way, and another
// error if this replica does not lead, or is handing over.
func (g *Group) Propose(data []byte) error {
	err := g.node.Propose(data)
	if err == raft.ErrProposalDropped && g.node.BasicStatus().LeadTransferee != 0 {
		return errHandsOver
	}
	return err
}

// TransferLeadership asks the most advanced healthy follower to take over, if this replica leads.
// It does nothing while a handover is in progress, so it may be called on every tick.
func (g *Group) TransferLeadership() { g.transferLeadership(raft.None) }

// transferLeadership is TransferLeadership to any follower but one.
func (g *Group) transferLeadership(except uint64) {
	if !g.IsLeader() || g.node.BasicStatus().LeadTransferee != raft.None {
		return
	}
	var best, match uint64
	g.node.WithProgress(func(id uint64, typ raft.ProgressType, pr tracker.Progress) {
		if id != g.id && id != except && typ == raft.ProgressTypePeer && pr.RecentActive && (best == 0 || pr.Match > match) {
			best, match = id, pr.Match
		}
	})
	if best != 0 {
		g.node.TransferLeader(best)
	}
}

// Succeed takes over what a retired group of the same process remembers of the others.
func (g *Group) Succeed(old *Group) {
	g.now, g.Counters, g.reads.next = old.now, old.Counters, old.reads.next
	g.peers, g.checkpoints, g.disks = old.peers, old.checkpoints, old.disks
	g.fitness = old.fitness
	g.learner.childUntil, g.learner.verdict, g.learner.newest = old.learner.childUntil, old.learner.verdict, old.learner.newest
	g.out.Event(LevelInfo, "resumed from another replica's checkpoint", "index", old.fetcher.target.Index)
}
