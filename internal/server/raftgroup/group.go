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

// Raft's timeouts, in ticks of the caller. A server ticks every 50 ms.
const (
	ElectionTicks  = 10 // 500 ms to 1 s, jittered by the library; longer on slow machines (patience.go)
	HeartbeatTicks = 1
)

// inflightBytes limits the unacknowledged entries that a leader sends to one follower. The
// transport queues twice as much on a link before it drops messages.
const inflightBytes = 16 << 20

// Options configure a Group.
type Options struct {
	// Server, Cluster and Incarnation identify the replica. Cluster lists the configured servers of
	// the shard, and Incarnation belongs to the data directory.
	Server      shard.ServerID
	Cluster     *shard.Cluster
	Incarnation uint32
	// Founders are the raft ids with which the log began, sorted. They are the voters until State
	// has a membership of its own.
	Founders []uint64
	Log      raft.Storage
	State    State
	// Parent is the cluster that this one is split from, or nil for a founding cluster.
	Parent *shard.Cluster
	// Random must be drawn again at each start. It is the source of fresh terms (see freshTerm).
	Random uint64
	// Alarm is the Output.Alarm that an earlier process of this server has stored, or "".
	Alarm string
	// DoubtTerm is nonzero if the log has discarded its last block. It is the last term in which
	// the server can have acknowledged entries of that block (see doubt.go).
	DoubtTerm uint64
	// Source supplies this replica's checkpoint to replicas that are too far behind for the log.
	// Intake stores the checkpoint that this replica fetches when it is behind itself. Either may
	// be nil, which disables that direction.
	Source Source
	Intake Intake

	// PartBytes is the size of the parts in which a checkpoint is sent. Default: 256 KiB.
	PartBytes int
	// PartBytesPerTick limits the rate of those parts, over all receivers. Default: 3,200 KiB,
	// which is about 64 MiB/s.
	PartBytesPerTick int
	// SilentTicks is how long a member that has stopped reporting its checkpoint still holds back
	// the compaction of the log (see CompactionLimits). Default: 600 (30 s).
	SilentTicks int
}

// RaftID returns the raft id of one incarnation of a server.
func RaftID(s shard.ServerID, incarnation uint32) uint64 {
	return uint64(s)<<32 | uint64(incarnation)
}

// ServerOf returns the server of a raft id.
func ServerOf(raftID uint64) shard.ServerID { return shard.ServerID(raftID >> 32) }

// Entry is a committed entry with data from Propose. Membership changes and empty entries are
// handled within this package.
type Entry struct {
	Index, Term uint64
	Data        []byte
}

// Group is one replica's part in the Raft group of its shard. It is not safe for concurrent use.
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
	states      stateComparison
	reads       pendingReads
	appends     appends
	// ready is the raft.Ready of the turn in progress. It is set from Turn until Persisted.
	ready *raft.Ready
	// durable is the last index that is on this replica's disk, and entries are applied only up to
	// it. It moves back while a turn overwrites the end of the log.
	durable uint64
	// startCommit is the commit index that the HardState had when the Group was created. The
	// replica is replaying until it has applied that index.
	startCommit uint64
	// leaderCommit is the highest commit index that a leader has sent with entries. Heartbeats do not
	// have it: their index stops at what this replica has acknowledged.
	leaderCommit uint64
	// clocks has the latest known wall clock reading of each server, including this one, in Unix
	// nanoseconds. Peers send theirs with every frame of raft messages.
	clocks     map[shard.ServerID]int64
	disks      disks
	fitness    fitness
	slowVoters slowVoters
	campaign   campaign
}

// New returns a Group that continues from o.Log and o.State. The Group adds its messages, writes
// and events to out.
//
// Errors: ErrReplaced if the applied state has removed this incarnation, and errors from reading
// the log or starting raft.
func New(o Options, out *Output) (*Group, error) {
	o.PartBytes = cmp.Or(o.PartBytes, 256<<10)
	o.PartBytesPerTick = cmp.Or(o.PartBytesPerTick, 3200<<10)
	o.SilentTicks = cmp.Or(o.SilentTicks, 600)
	c := &core{
		disk: diskState{o.Log, o.State}, options: o, id: RaftID(o.Server, o.Incarnation), out: out, alarm: o.Alarm,
		Counters: map[string]uint64{},
	}
	g := &Group{core: c, members: newMembers(c), feeder: newFeeder(c), fetcher: &fetcher{core: c},
		peers: newPeerMemory(), checkpoints: newCheckpoints(), states: newStateComparison(), reads: pendingReads{core: c}, clocks: map[shard.ServerID]int64{},
		appends: appends{core: c, sent: map[uint64]sentAppend{}}, disks: disks{warnings: map[shard.ServerID]diskWarning{}}}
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
	g.startCommit, g.durable = hs.GetCommit(), g.disk.lastIndex()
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
		Applied:                   g.disk.lastApplied().Index,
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
			g.broadcastAlarm()
		}
		return
	}
	g.tickAbandoned()
	g.tickDoubt()
	g.tickRaft()
	g.reads.retry()
	if g.now%checkpointEveryTicks == 0 {
		g.broadcastCheckpoint()
		g.broadcastDiskWarning()
	}
	g.feeder.tick()
	g.fetcher.tick()
	copy(g.recentCommits[1:], g.recentCommits[:])
	g.recentCommits[0] = g.commit()
	g.replacement.completePair()
	g.handover.tick()
	g.tickLearner()
	g.tickFitness()
}

// Step processes a message from another server. It returns false if the message is not for this
// package.
func (g *Group) Step(from shard.ServerID, m wire.Message) bool {
	switch m := m.(type) {
	case *wire.Probe:
		g.stepProbe(from, m)
	case *wire.Raft:
		g.stepRaft(from, m)
	case *wire.ProbeReply:
		g.stepProbeReply(from, m)
	case *wire.Checkpoint:
		if g.acceptsSender(from, m.Shard, m.From) {
			g.stepCheckpoint(m)
		}
	case *wire.CheckpointAsk:
		if g.acceptsSender(from, m.Shard, m.From) {
			g.stepAsk(m)
		}
	case *wire.CheckpointPart:
		if m.Shard == g.shardOf(from) && ServerOf(m.From) == from {
			g.fetcher.stepPart(m)
		}
	case *wire.DiskWarning:
		g.stepDisk(from, m)
	case *wire.Alarm:
		g.stepAlarm(from, m)
	default:
		return false
	}
	return true
}

// acceptsSender reports whether to process a message that arrived from server from, and that names
// shard s and the sender id. The three must agree, members.accepts must hold for id, and the
// sender's directory must not be known as rolled back. The parent's servers are accepted only until
// this replica has applied SPLIT.
//
// As a side effect, it sends its verdict to a sender that was rolled back or removed, and a probe
// to an unknown one.
func (g *Group) acceptsSender(from shard.ServerID, s shard.ID, id uint64) bool {
	if g.inParent(from) && !g.awaitingSplit() {
		return false
	}
	ours := s == g.shardOf(from) && ServerOf(id) == from
	if ours && g.members.accepts(id) {
		return !g.refuses(id)
	}
	g.Counters["wrong_incarnation"]++
	if ours && g.inCluster(from) {
		g.probeUnknown(id)
	}
	return false
}

// HasWork reports whether a turn would do anything.
func (g *Group) HasWork() bool { return g.node.HasReady() || !g.out.Empty() || g.appends.due() }

// Turn begins a turn. It adds to the output what must be written, and the messages that may be sent
// before that write. It calls apply for each committed entry that is already durable on this
// replica. Persisted must be called before the next Turn.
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
	g.noteRoleChange(rd.SoftState)
	silent := len(rd.Messages) > 0 && g.mayBeDeaf()
	g.sendRaft(rd.Messages, func(m *raftpb.Message) bool {
		return sendableBeforeWrite(m.GetType()) && !silent && !g.appends.isDuplicate(m) && !g.appends.delay(m)
	})
	if len(rd.Entries) > 0 {
		// These entries may overwrite a conflicting suffix, which then no longer counts.
		g.durable = min(g.durable, rd.Entries[0].GetIndex()-1)
	}
	g.apply(apply)
	g.reads.confirm(rd.ReadStates)
	if !raft.IsEmptyHardState(rd.HardState) {
		g.out.HardState = rd.HardState
	}
	g.out.Entries, g.out.Sync = rd.Entries, rd.MustSync
}

// Persisted ends the turn, after the caller has completed the write. It adds the messages that
// depend on the write to the output, and calls apply for each committed entry that the write has
// made durable.
func (g *Group) Persisted(apply func(Entry)) {
	rd := g.ready
	if rd == nil {
		return
	}
	if n := len(rd.Entries); n > 0 {
		g.durable = rd.Entries[n-1].GetIndex()
	}
	g.apply(apply)
	g.sendRaft(rd.Messages, func(m *raftpb.Message) bool { return !sendableBeforeWrite(m.GetType()) })
	if !raft.IsEmptyHardState(rd.HardState) && ballotOf(rd.HardState) != g.ballot {
		g.ballot = ballotOf(rd.HardState)
		g.out.Mark = true
	}
	g.ready = nil
	g.node.Advance(*rd)
	if g.learner.restart {
		g.restartAfterSplit()
	}
}

// apply applies the committed entries of the current Ready, as far as they are durable on this
// replica. It handles membership changes and empty entries itself, and passes the others to the
// callback. It runs twice per turn, and skips what is already applied. It stops after a SPLIT that
// requires a restart of raft, which then delivers the remaining entries again.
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
			g.replacement.noteEmptyEntry(index, term)
			g.disk.state.Skip(index, term)
		case g.awaitingSplit():
			g.learner.apply(Entry{Index: index, Term: term, Data: e.GetData()}, do)
		default:
			do(Entry{Index: index, Term: term, Data: e.GetData()})
		}
	}
}

// Propose proposes an entry. Raft copies data. The error is raft.ErrProposalDropped if raft refuses
// the entry, for example because this replica is not the leader. While leadership is being
// transferred, it is errHandsOver instead.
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

// transferLeadership is like TransferLeadership, but excludes one follower, given by its raft id.
func (g *Group) transferLeadership(except uint64) {
	if !g.IsLeader() || g.node.BasicStatus().LeadTransferee != raft.None {
		return
	}
	var best, match uint64
	g.node.WithProgress(func(id uint64, typ raft.ProgressType, pr tracker.Progress) {
		eligible := id != g.id && id != except && typ == raft.ProgressTypePeer && pr.RecentActive
		if eligible && (best == 0 || pr.Match > match) {
			best, match = id, pr.Match
		}
	})
	if best != 0 {
		g.node.TransferLeader(best)
	}
}

// InheritFrom copies the clock, the counters and the knowledge about peers from old, the Group that
// this one replaces after a fetched checkpoint was installed.
func (g *Group) InheritFrom(old *Group) {
	g.now = old.now
	g.Counters = old.Counters
	g.reads.next = old.reads.next
	g.peers = old.peers
	g.checkpoints = old.checkpoints
	g.disks = old.disks
	g.fitness = old.fitness
	g.slowVoters = old.slowVoters
	g.learner.childUntil = old.learner.childUntil
	g.learner.verdict = old.learner.verdict
	g.learner.newest = old.learner.newest
	g.out.Event(LevelInfo, "resumed from another replica's checkpoint", "index", old.fetcher.target.Index)
}
