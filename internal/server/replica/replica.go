package replica

import (
	"cmp"
	"maps"

	"go.etcd.io/raft/v3"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/support/quota"
)

// Limits bound the memory and work that a replica spends on its callers. A request that would
// exceed a bound is rejected with BUSY. Zero fields take their defaults.
type Limits struct {
	Prepared         int // prepared transfers per shard, default 1,000,000
	InflightBytes    int // bytes proposed but not yet applied, default 16 MiB
	Deferred         int // deferred transfers, default 100,000
	WithheldBytes    int // replies withheld for an audit, default 32 MiB; more voids the audit
	ScanBudget       int // as in view.View
	CountSlice       int // accounts that a count adds up per turn, default 262,144
	LoadPerTick      int // as in txn.ParticipantOptions
	PartBytes        int // as in raftgroup.Options, as are the next two fields
	PartBytesPerTick int
	SilentTicks      int
	// StateBytes limits the ledger.Footprint. The leader proposes no new accounts or holds that
	// would exceed it. 0 means no limit.
	StateBytes uint64
	// HoldStateBytes replaces StateBytes for new holds, if it is higher.
	HoldStateBytes uint64
	// CutRows is how many rows may follow an audit's cut before it is too old to collect. The
	// default is 1,048,576.
	CutRows uint64
}

// Limits that are not configurable.
const (
	// The leader rejects new writes with BUSY if at least lagBytes are proposed but not applied,
	// and the oldest proposal has been in flight for lagNs.
	lagBytes = 256 << 10
	lagNs    = 200_000_000
	// maxReads bounds the linearizable reads and inquiries that wait at a time, whether for their
	// read index or for a settlement.
	maxReads = 100_000
	// entryBytes is the size above which further commands go into a new proposal.
	entryBytes = 1 << 20
)

func (l *Limits) setDefaults() {
	l.Prepared = cmp.Or(l.Prepared, 1_000_000)
	l.InflightBytes = cmp.Or(l.InflightBytes, 16<<20)
	l.Deferred = cmp.Or(l.Deferred, 100_000)
	l.WithheldBytes = cmp.Or(l.WithheldBytes, 32<<20)
	l.CountSlice = cmp.Or(l.CountSlice, countSlice)
	l.CutRows = cmp.Or(l.CutRows, 1<<20)
}

// Options configure a Replica.
type Options struct {
	Server      shard.ServerID
	Shard       shard.ID
	Incarnation uint32   // of the data directory
	Members     []uint64 // sorted Raft ids of the founding members; the log has any later changes
	// Topology is the server's configuration, and must include this server. It may lack splits that
	// have happened, or list one that is only planned.
	Topology *shard.Topology
	Keys     *txn.KeyRing
	Log      raft.Storage
	// State is the state restored from a checkpoint, or nil to start from an empty ledger.
	State   *ledger.State
	Limits  Limits
	Timing  txn.Timing // zero: txn.DefaultTiming
	Debug   bool       // emit an event for every PREPARE, vote and FINISH
	Version string     // the program's version, as shown in the status
	// FoundingLevel is the initial format level of a new bank, or 0 for the newest. The simulator
	// sets it to test upgrades.
	FoundingLevel uint32
	// TokenKeys, if not zero, is logged in place of the ids in Keys. The simulator sets it to test
	// key changes.
	TokenKeys ledger.KeyRange
	// FoundingDecimals are the decimal places that a new bank records. They must include the bank's
	// initial currency, Topology.Currency.
	FoundingDecimals []shard.Decimals
	// Alarm, DoubtTerm, Random, Source and Intake are passed on to raftgroup.Options.
	Alarm     string
	DoubtTerm uint64
	Random    uint64
	Source    raftgroup.Source
	Intake    raftgroup.Intake
	// Damage recognizes damaged blocks of the history. If it is nil, every failed read panics.
	Damage Damage
	// Search answers queries for searches and totals. If it is nil, they are rejected.
	Search view.SearchIndex
	// SumStore keeps the sums for reports. If it is nil, every report reads the whole history.
	SumStore view.SumStore
	// Zones provides the calendars for summing the history in the background. If it is nil, no sums
	// are computed in the background.
	Zones view.ZoneData
	// Unsent returns how many bytes of replies are still buffered for a client connection. If it is
	// nil, that number is taken to be 0.
	Unsent func(conn uint64) int
	// MoreStatus fills in the fields of a status that only the replica's owner knows. It may be
	// nil.
	MoreStatus func(*serverapi.ServerStatus)
	// Scrub answers `raftbank check storage`. If it is nil, those requests are rejected.
	Scrub func(serverapi.ScrubRequest) *serverapi.ScrubReply
	// PreferredLeader is usually raftgroup.PreferredLeader. If it is nil, no server is preferred.
	PreferredLeader func(*shard.Topology, shard.ID) shard.ServerID
}

// Output is the work that a turn hands to the caller, such as entries to write and messages to
// send.
type Output = raftgroup.Output

// Placement is the applied placement table, together with the servers of a planned split.
type Placement = raftgroup.Placement

// Send is an outgoing message.
type Send = raftgroup.Send

// Replica is one replica of one shard. It is not safe for concurrent use.
type Replica struct {
	// Group runs Raft with the shard's other replicas.
	Group   *raftgroup.Group
	options Options
	placement
	state   *ledger.State
	out     *Output // accumulates until Turn or Persisted returns it; shared with Group
	timeNs  int64   // the highest time that the server has reported
	jumpNs  int64   // a jump of the wall clock that timeNs has not followed yet
	scratch scratch

	lead           leadership
	queue          queue
	queries        queries
	jobs           jobs
	recounts       recounts
	reads          reads
	answers        answers
	withheld       withheld
	audits         auditPace
	cancels        cancelPace
	keepaliveIndex uint64 // applied index when sendKeepalives last ran
	settling       settling
	outcomeCounts  [2]tally // index 0 counts single-shard transfers, index 1 cross-shard ones
	// leaderHints has the last known leader of each other shard. sendToShard consumes a hint, and a
	// reply from that shard renews it.
	leaderHints map[shard.ID]shard.ServerID
}

// scratch holds buffers that are reused for every entry. Entries are large, and touching newly
// allocated memory is expensive.
type scratch struct {
	entry   ledger.Entry // the entry that was applied last
	encoded []byte       // the entry that was proposed last
	actors  txn.ActorHasher
	items   []int    // number of items in each command of entry
	hashes  []uint64 // of the ids of a lookup
}

// New returns a replica that starts from Options.State. Its first turns apply the committed entries
// that the log has beyond that state. It fails only if raftgroup.New does.
func New(o Options) (*Replica, error) {
	o.Timing = cmp.Or(o.Timing, txn.DefaultTiming)
	o.Limits.setDefaults()
	r := &Replica{options: o, state: o.State, out: &Output{}, leaderHints: map[shard.ID]shard.ServerID{}}
	if r.state == nil {
		r.state = ledger.New(o.Shard)
		r.state.SetLineage(ledger.Lineage(o.Topology.Map(), o.Shard))
	}
	r.loadPlacement()
	r.publishPlacement()
	r.queries.init(r.state)
	r.jobs.init()
	r.recounts.quota = quota.New(maxCountWaiters)
	r.answers.init()
	r.settling.init()
	if g := r.state.Genesis(); g != nil {
		r.checkGenesis(g)
		r.checkNames()
		r.loadFoundingTimes()
	}
	r.publishRevoked()
	var err error
	r.Group, err = raftgroup.New(raftgroup.Options{
		Server: o.Server, Cluster: o.Topology.Cluster(o.Shard), Incarnation: o.Incarnation, Founders: o.Members,
		Log: o.Log, State: r.state, Alarm: o.Alarm, Source: o.Source, Intake: o.Intake,
		Parent: o.Topology.Cluster(o.Topology.Cluster(o.Shard).Parent), Random: o.Random, DoubtTerm: o.DoubtTerm,
		PartBytes: o.Limits.PartBytes, PartBytesPerTick: o.Limits.PartBytesPerTick, SilentTicks: o.Limits.SilentTicks,
	}, r.out)
	if err != nil {
		return nil, err
	}
	return r, nil
}

// Tick advances all timers by one tick.
func (r *Replica) Tick() {
	r.Group.Tick()
	r.tickQueries()
	if r.Group.Alarm() != "" {
		r.syncLeadership()
		return
	}
	if r.lead.participant != nil {
		r.lead.participant.Tick()
		r.lead.marks.expire(r.Group.Now())
	}
	r.audits.observe(r.Group.Now(), r.state.Withholding() != 0)
	r.queue.releaseFinishes()
	r.checkAuditTimeout()
	r.expireHolds()
	r.advanceHandover()
	r.Group.YieldTo(r.preferredLeader)
	r.advanceBookTime()
	if r.Group.Now()%keepaliveTicks == 0 {
		r.sendKeepalives()
	}
	if r.Group.Now()%greetEveryTicks == 0 {
		r.greet()
	}
	r.expireWaits()
	r.expireJobs()
	r.lead.old.retry()
	r.jobs.summing.tick(r)
	r.serveFinalWaits()
}

// State returns the applied state. The caller must not modify it.
func (r *Replica) State() *ledger.State { return r.state }

// HasWork reports whether a turn would do anything.
func (r *Replica) HasWork() bool {
	if r.Group.HasWork() || r.leadershipChanged() || r.readyToPropose() || r.lead.old.due {
		return true
	}
	leading := r.lead.participant != nil
	hasAnswers := r.queries.ready() || len(r.answers.order) > 0
	canIssueReads := len(r.reads.unissued) > 0 && (!leading || r.Group.OwnTermApplied())
	hasEffects := leading && r.lead.participant.HasEffects()
	return hasAnswers || canIssueReads || hasEffects || r.recounts.ready(r.Group.Now())
}

// Idle reports whether this is a leader that has applied its log, and has begun nothing that it has
// not finished. Background work does not count.
func (r *Replica) Idle() bool {
	if r.lead.participant == nil || r.lead.participant.TakingOver() || !r.Group.OwnTermApplied() || r.HasWork() {
		return false
	}
	waits := len(r.queue.open) + len(r.queue.proposed) + r.reads.waiting + len(r.settling.waits) +
		len(r.recounts.calls()) + len(r.lead.old.waiting) + len(r.lead.finalWaits)
	for id := range upkeepPool {
		waits += len(r.jobs.pools[id].all())
	}
	return waits == 0
}

// Turn begins a turn: it answers queued queries, and proposes the writes that have been stepped
// since the last turn. nowNs is the server's time in Unix nanoseconds. The caller must then write
// the output to the log and call Persisted, as the package comment describes.
func (r *Replica) Turn(nowNs int64) Output {
	r.timeNs = max(r.timeNs, nowNs)
	r.Group.SetClock(nowNs)
	r.syncLeadership()
	r.drainParticipant()
	r.admitWaiting()
	var used turnBudget
	r.answerQueries(&used)
	r.propose()
	r.issueReads()
	r.Group.Turn(r.apply)
	if len(r.out.Entries) > 0 {
		r.queries.spare.wrote = true
	}
	r.serveFinalWaits()
	r.serveReads()
	r.answerQueries(&used) // those whose read index has just been confirmed need not wait for the write
	return r.takeOutput()
}

// Persisted ends a turn. The caller calls it once the output of Turn is written to the log.
func (r *Replica) Persisted() Output {
	r.Group.Persisted(r.apply)
	r.syncLeadership()
	r.proposeGenesis()
	r.serveFinalWaits()
	r.serveReads()
	r.recounts.step(r.state, r.Group.Now(), r.options.Limits.CountSlice)
	return r.takeOutput()
}

// takeOutput adds this turn's replies to the accumulated output, and returns and resets it.
func (r *Replica) takeOutput() Output {
	r.checkNameCount()
	r.flushAnswers()
	return r.out.Take()
}

// CloseConn reports that a client connection has closed. Its queued queries and unsent replies are
// dropped. Writes that it has submitted may still commit.
func (r *Replica) CloseConn(conn uint64) {
	// The client's next command may read from any replica, and should find its transfers finished
	// there, so stop delaying FINISH commands.
	r.queue.releaseFinishes()
	r.queries.close(conn)
	r.lead.old.close(conn)
	r.jobs.close(conn)
	r.recounts.close(conn)
	r.audits.close(conn)
	r.answers.closed[conn] = true
	r.withheld.close(conn)
}

// Retire shuts the replica down so that a new one can start from a fetched checkpoint. Waiting
// requests get a status that makes their callers retry.
func (r *Replica) Retire() Output {
	r.stepDown()
	r.dropJobs()
	for _, c := range r.recounts.calls() {
		r.busy(c, "the server is installing a checkpoint")
	}
	return r.takeOutput()
}

// InheritFrom takes over the volatile state of the retired replica that r replaces in the same
// process: what it knew about other servers, its queued queries and its withheld replies.
func (r *Replica) InheritFrom(old *Replica) {
	r.Group.InheritFrom(old.Group)
	old.queries.load = r.queries.load // the checkpoint's rows must not count as new load
	r.timeNs = old.timeNs
	r.leaderHints = maps.Clone(old.leaderHints)
	r.queries = old.queries
	r.audits = old.audits
	r.outcomeCounts = old.outcomeCounts
	r.withheld = old.withheld // they are sent once the new state shows that the audit has ended
}
