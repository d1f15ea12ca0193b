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

// Limits bound what a replica keeps for its callers; above them: BUSY. Zero fields take the defaults.
type Limits struct {
	Prepared      int // prepared transfers per shard, default 1,000,000
	InflightBytes int // proposed and not yet applied, default 16 MiB
	Deferred      int // deferred transfers, default 100,000
	WithheldBytes int // replies withheld for an audit, default 32 MiB; the leader gives the audit up, too
	ScanBudget    int // as in view.View
	CountSlice    int // accounts that a count adds up in one turn, default 262,144
	LoadPerTick   int // as in txn.ParticipantOptions
	PartBytes     int // as in raftgroup.Options, with the next two
	PartsPerTick  int
	SilentTicks   int
	// StateBytes limits the ledger.Footprint: the leader proposes no new accounts or holds beyond it.
	// 0: there is no limit.
	StateBytes uint64
	// CutRows is how many rows may follow an audit's cut before it is too old to collect. The
	// default is 1,048,576.
	CutRows uint64
}

// Limits that nobody sets.
const (
	// lateBytes that were proposed are BUSY too if the oldest has been on its way for lateNs.
	lateBytes = 256 << 10
	lateNs    = 200_000_000
	// maxReads wait at a time, and inquiries, those that settle included.
	maxReads = 100_000
	// entryBytes is the size at which a proposal is closed.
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
	Members     []uint64 // founding raft ids, sorted; entries of raft have changed them since
	// Topology is the configuration. It must have this server, and may lack splits or list a planned one.
	Topology *shard.Topology
	Keys     *txn.KeyRing
	Log      raft.Storage
	// State is what a checkpoint restored; nil: nothing was applied yet.
	State   *ledger.State
	Limits  Limits
	Timing  txn.Timing // zero: txn.DefaultTiming
	Debug   bool       // emit an event for every PREPARE, vote and FINISH
	Version string     // of the program, for status
	// FoundingLevel is the format level at which a new bank is founded; 0: the newest. The simulator
	// sets it to test upgrades.
	FoundingLevel uint32
	// FoundingDecimals are the decimal places that a new bank records. They include the founding currency.
	FoundingDecimals []shard.Decimals
	// Alarm, DoubtTerm, Random, Source and Intake are those of raftgroup.Options.
	Alarm     string
	DoubtTerm uint64
	Random    uint64
	Source    raftgroup.Source
	Intake    raftgroup.Intake
	// Damage recognizes damaged blocks of the history; nil: every failed read panics.
	Damage Damage
	// Search answers searches and totals; nil: they are refused.
	Search view.SearchIndex
	// Zones has the calendars for the sums that are made in the background; nil: none are made.
	Zones view.ZoneData
	// Unsent returns how many bytes of answers to a client's connection have not left; nil: never any.
	Unsent func(conn uint64) int
	// MoreStatus adds to a status what only the caller knows. May be nil.
	MoreStatus func(*serverapi.ServerStatus)
	// Scrub answers check storage; nil: it is refused.
	Scrub func(serverapi.ScrubRequest) *serverapi.ScrubReply
	// PreferredLeader is usually raftgroup.PreferredLeader; nil: no server is preferred.
	PreferredLeader func(*shard.Topology, shard.ID) shard.ServerID
}

// Output is what a turn wants done.
type Output = raftgroup.Output

// Placement is what a server needs to know of the applied table and plan.
type Placement = raftgroup.Placement

// Send is a message that leaves.
type Send = raftgroup.Send

// Replica is one replica of one shard. One goroutine owns it.
type Replica struct {
	// Group is the consensus with the shard's other replicas.
	Group   *raftgroup.Group
	options Options
	placement
	state   *ledger.State
	out     *Output // gathered for the next turn
	timeNs  int64   // last stamp, never decreasing
	jumpNs  int64   // of the wall clock, not followed yet
	scratch scratch

	lead     leadership
	queue    queue
	queries  queries
	jobs     jobs
	recounts recounts
	reads    reads
	answers  answers
	withheld withheld
	audits   auditPace
	cancels  cancelPace
	shownAt  uint64 // index at the last look of showLife
	settling settling
	ends     [2]tally // of transfers within the shard, and with others
	// guess is the believed leader of each other shard.
	guess map[shard.ID]shard.ServerID
}

// scratch is memory that every entry uses again: entries are large, and memory that was never used is dear.
type scratch struct {
	entry   ledger.Entry // the last one applied
	encoded []byte       // the last one proposed
	actors  txn.ActorHasher
	items   []int // of each command of the last one applied
}

// New returns a replica over a log, with nothing applied but what Options.State holds: committed entries after that
// come out of its first turns. Errors: those of raftgroup.New.
func New(o Options) (*Replica, error) {
	o.Timing = cmp.Or(o.Timing, txn.DefaultTiming)
	o.Limits.setDefaults()
	r := &Replica{options: o, state: o.State, out: &Output{}, guess: map[shard.ID]shard.ServerID{}}
	if r.state == nil {
		r.state = ledger.New(o.Shard)
		r.state.SetLineage(ledger.Lineage(o.Topology.Map(), o.Shard))
	}
	r.loadPlacement()
	r.tellPlacement()
	r.queries.init(r.state)
	r.jobs.scans = quota.New(maxQueuedScans)
	r.jobs.pages = quota.New(maxQueuedPages)
	r.recounts.quota = quota.New(maxCountWaiters)
	r.answers.init()
	r.settling.init()
	if g := r.state.Genesis(); g != nil {
		r.checkGenesis(g)
		r.checkNames()
	}
	r.tellRevoked()
	var err error
	r.Group, err = raftgroup.New(raftgroup.Options{
		Server: o.Server, Cluster: o.Topology.Cluster(o.Shard), Incarnation: o.Incarnation, Founders: o.Members,
		Log: o.Log, State: r.state, Alarm: o.Alarm, Source: o.Source, Intake: o.Intake,
		Parent: o.Topology.Cluster(o.Topology.Cluster(o.Shard).Parent), Random: o.Random, DoubtTerm: o.DoubtTerm,
		PartBytes: o.Limits.PartBytes, PartsPerTick: o.Limits.PartsPerTick, SilentTicks: o.Limits.SilentTicks,
	}, r.out)
	if err != nil {
		return nil, err
	}
	return r, nil
}

// Tick advances all timers by one tick.
func (r *Replica) Tick() {
	r.Group.Tick()
	r.renewAllowances()
	if r.Group.Alarm() != "" {
		r.followLeadership()
		return
	}
	if r.lead.part != nil {
		r.lead.part.Tick()
	}
	r.audits.see(r.Group.Now(), r.state.Withholding() != 0)
	r.queue.releaseFinishes()
	r.losePatience()
	r.expireHolds()
	r.advanceHandover()
	r.Group.YieldTo(r.preferredLeader)
	r.advanceBookTime()
	if r.Group.Now()%lifeTicks == 0 {
		r.showLife()
	}
	if r.Group.Now()%greetEveryTicks == 0 {
		r.greet()
	}
	r.expireWaits()
	r.expireScans()
	r.jobs.summing.tick(r)
	r.serveFinalWaits()
}

// State returns the applied state, for whoever checks it from outside. It must not be changed.
func (r *Replica) State() *ledger.State { return r.state }

// HasWork reports whether a turn would do anything.
func (r *Replica) HasWork() bool {
	return r.Group.HasWork() || r.leadershipChanged() || r.readyToPropose() || r.queries.ready() ||
		len(r.answers.order) > 0 || (len(r.reads.fresh) > 0 && (r.lead.part == nil || r.Group.OwnTermApplied())) ||
		(r.lead.part != nil && r.lead.part.HasEffects()) || r.recounts.ready(r.Group.Now())
}

// Turn coalesces everything stepped since the last one. nowNs is the server's time in Unix
// nanoseconds. See the package comment for what must follow.
func (r *Replica) Turn(nowNs int64) Output {
	r.timeNs = max(r.timeNs, nowNs)
	r.Group.SetClock(nowNs)
	r.followLeadership()
	r.drainParticipant()
	r.answerQueries()
	r.propose()
	r.issueReads()
	r.Group.Turn(r.apply)
	r.serveFinalWaits()
	r.serveReads()
	return r.gather()
}

// Persisted ends the turn after its write.
func (r *Replica) Persisted() Output {
	r.Group.Persisted(r.apply)
	r.followLeadership()
	r.found()
	r.serveFinalWaits()
	r.serveReads()
	r.recounts.step(r.state, r.Group.Now(), r.options.Limits.CountSlice)
	return r.gather()
}

// gather returns what is to be done, with the answers of this turn.
func (r *Replica) gather() Output {
	r.checkNameCount()
	r.flushAnswers()
	return r.out.Take()
}

// CloseConn forgets a client's connection: answers to it are dropped.
func (r *Replica) CloseConn(conn uint64) {
	r.queue.releaseFinishes() // a command has ended, and the next one may read any replica
	r.queries.close(conn)
	r.jobs.close(conn)
	r.recounts.close(conn)
	r.audits.close(conn)
	r.answers.closed[conn] = true
	r.withheld.close(conn)
}

// Retire ends a replica whose successor begins behind a checkpoint that was fetched: whoever waits is told to ask
// again.
func (r *Replica) Retire() Output {
	r.stepDown()
	r.dropJobs()
	for _, c := range r.recounts.calls() {
		r.busy(c, "the server is installing a checkpoint")
	}
	return r.gather()
}

// Succeed takes over what a retired replica of the same process remembers of the others.
func (r *Replica) Succeed(old *Replica) {
	r.Group.Succeed(old.Group)
	old.queries.load = r.queries.load // the rows of the checkpoint are not load
	r.timeNs, r.guess, r.queries, r.audits, r.ends = old.timeNs, maps.Clone(old.guess), old.queries, old.audits, old.ends
	r.withheld = old.withheld // they leave once the state behind the checkpoint knows the end of the audit
}
