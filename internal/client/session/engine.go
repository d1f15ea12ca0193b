package session

import (
	"cmp"

	"raftbank/internal/client/lane"
	"raftbank/internal/client/route"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// OpID identifies one operation of an engine.
type OpID uint64

// DefaultMaxInFlight is the default of Options.MaxInFlight.
const DefaultMaxInFlight = 65536

// Options configure an Engine. A zero field takes its default. A tick is 10 ms.
type Options struct {
	// Topology is required, and must be valid. Its splits only supply addresses: the engine routes
	// by the bank's original placement table until a server sends a newer one.
	Topology      *shard.Topology
	DeadlineTicks uint64 // time until a transfer is poisoned: default 300 (3 s)
	GraceTicks    uint64 // how long poisoning may take: default 100 (1 s)
	AnswerTicks   uint64 // silence after which another replica is asked: default 50 (500 ms)
	BusyTicks     uint64 // how long a transfer waits under overload: default 25 (250 ms)
	HoldWaitTicks uint64 // how long a hold's id check waits for another cluster: default 30 (300 ms)
	AuditTicks    uint64 // how long an audit may try: default 1000 (10 s)
	MaxInFlight   int    // operations in flight; more wait in a queue: default 65536
	FailFast      bool   // do not wait for a cluster that has been down for DeadlineTicks
	Trace         bool   // emit steps
	CrashPoint    int    // 1 to 8 (docs/internals/protocol/invariants.md), or 0 for none
}

func (o Options) withDefaults() Options {
	o.DeadlineTicks = cmp.Or(o.DeadlineTicks, 300)
	o.GraceTicks = cmp.Or(o.GraceTicks, 100)
	o.AnswerTicks = cmp.Or(o.AnswerTicks, 50)
	o.BusyTicks = cmp.Or(o.BusyTicks, 25)
	o.HoldWaitTicks = cmp.Or(o.HoldWaitTicks, 30)
	o.AuditTicks = cmp.Or(o.AuditTicks, 1000)
	if o.MaxInFlight <= 0 {
		o.MaxInFlight = DefaultMaxInFlight
	}
	return o
}

// Engine runs the operations of one client. It is not safe for concurrent use.
type Engine struct {
	o Options
	tables
	clusters []*cluster // sorted by id
	servers  map[shard.ServerID]*route.Server

	now      uint64 // tick
	begun    uint64 // number of operations begun so far
	caller   string // see ActFor
	ops      Table[*op]
	inFlight int       // admitted transfers and other operations
	waiting  []pending // queued because of MaxInFlight, oldest first
	load     *lane.Load
	wave     wave

	requests  Table[*request]
	timers    map[uint64][]timer // by the tick at which they fire
	delayed   []delayed
	direct    []*item // unsent calls to specific servers
	finishing int     // unanswered FINISH requests
	draining  bool
	watching  bool // see Watch

	crash   crash
	out     Effects
	flushed Effects // returned by the last Flush
}

// tables is the newest placement table that a server has sent, in three forms.
type tables struct {
	table     txn.Table // as it was signed
	topology  *shard.Topology
	placement shard.Map
}

// pending is a transfer or another operation that waits to be admitted.
type pending struct {
	op       *op
	transfer *transfer
}

type opKind uint8

const (
	opTransfer opKind = 1 + iota // one transfer, or a batch
	opResolve
	opCall
	opAudit
)

// op is one operation of a caller.
type op struct {
	id        OpID
	kind      opKind
	admitted  bool // unused for transfers, which are admitted one by one
	over      bool
	pinned    bool // see Pin
	startTick uint64
	serial    uint64 // higher for operations that began later
	caller    string

	// With opTransfer.
	size      int        // number of transfers in a batch; 0 for a single transfer
	transfers []transfer // by position
	origins   []Origin   // origins of their ids; nil if all are Generated
	bulks     []*bulk    // the bulks that are not answered yet
	live      int        // transfers that are not over
	graceTick uint64     // when the newest timer for the end of a grace period fires

	resolution *resolution // with opResolve
	call       *Call       // with opCall
	audit      *audit      // with opAudit
	// ownCallTo is the called cluster if the call is the engine's own: a probe, a lookup, or the
	// delivery of a table.
	ownCallTo *cluster
	lookup    *lookup // set if it is a lookup
	items     []*item // every item that was queued, except those of transfers
	damage    *damage // unused with opTransfer
}

// New returns an engine without connections.
func New(o Options) *Engine {
	o = o.withDefaults()
	founding := o.Topology.Founding()
	e := &Engine{
		o: o, topology: founding, placement: founding.Map(), servers: map[shard.ServerID]*route.Server{},
		now: 1, load: lane.NewLoad(o.DeadlineTicks), timers: map[uint64][]timer{},
	}
	e.wave.repeating = map[ledger.TransferID]*transfer{}
	e.addClusters()
	return e
}

// Tick advances the engine's clock by 10 ms.
func (e *Engine) Tick() {
	e.now++
	e.load.Tick(e.now, e.inFlight+len(e.waiting))
	for _, c := range e.clusters {
		c.cancels.tick()
	}
	e.fireTimers()
	e.requeueDelayed()
	e.wave.retryPostponed()
	e.watchHealth()
	e.crashTick()
}

// Abandon reports an operation's result at once, with what is known so far.
func (e *Engine) Abandon(id OpID) {
	switch o := e.ops.Get(uint64(id)); {
	case o == nil:
	case o.kind == opTransfer:
		e.eachTransfer(o, e.abandonTransfer)
	default:
		e.expireOp(o)
	}
}

// Drain makes every following Flush send buffered FINISH messages at once.
func (e *Engine) Drain() { e.draining = true }

// Finishing returns how many FINISH messages are buffered or unanswered.
func (e *Engine) Finishing() int {
	n := e.finishing
	for _, c := range e.clusters {
		n += c.finishes.Len()
	}
	return n
}

// InFlight returns the number of operations that are not over, including queued ones and probes.
func (e *Engine) InFlight() int { return e.ops.Len() }

// addOp gives a new operation its id.
func (e *Engine) addOp(o *op) {
	e.begun++
	o.startTick, o.serial = e.now, e.begun
	o.caller = e.caller
	o.id = OpID(e.ops.Add(o))
}

// beginOp begins an operation other than a transfer.
func (e *Engine) beginOp(o *op, deadlineTicks uint64) OpID {
	e.addOp(o)
	e.arm(deadlineTicks, timerOp, uint64(o.id))
	e.armReach(o)
	e.admit(o)
	return o.id
}

// admit starts an operation other than a transfer, or queues it if too many are in flight.
func (e *Engine) admit(o *op) {
	if e.inFlight >= e.o.MaxInFlight {
		e.waiting = append(e.waiting, pending{op: o})
		return
	}
	o.admitted = true
	e.inFlight++
	switch o.kind {
	case opResolve:
		e.askStatus(o)
	case opCall:
		e.startCall(o)
	case opAudit:
		e.askAudit(o, auditAllocate)
	default:
		panic("unreachable: op kind")
	}
}

func (e *Engine) admitWaiting() {
	for len(e.waiting) > 0 && e.inFlight < e.o.MaxInFlight {
		p := e.waiting[0]
		e.waiting = e.waiting[1:]
		switch {
		case p.op == nil && !p.transfer.over:
			e.admitTransfer(p.transfer)
		case p.op != nil && !p.op.over:
			e.admit(p.op)
		}
	}
}

// complete ends an operation other than a transfer, and reports its result.
func (e *Engine) complete(o *op, r Result) {
	o.over, o.items = true, nil
	e.ops.Remove(uint64(o.id))
	if o.admitted {
		e.inFlight--
	}
	switch c := o.ownCallTo; {
	case c == nil:
		e.out.Dones = append(e.out.Dones, Done{Op: o.id, Result: r})
	case o.lookup != nil:
		e.lookupEnded(o, &r)
	case c.delivery == o:
		e.delivered(c, r.Reply)
	default:
		c.probing = false
		e.wave.retryPostponed()
		c.noteLevel(o, r.Reply)
		if r.Reply != nil {
			c.lists.addTrip(e.now - o.startTick)
		}
	}
}

// closeItems keeps the items of an operation other than a transfer from being sent again.
func (o *op) closeItems() {
	for _, it := range o.items {
		it.closed = true
	}
	o.items = nil
}

// fail ends a call or an audit that has not been answered.
func (e *Engine) fail(o *op) {
	r := Result{Decision: txn.DecidedUnavailable}
	r.Shard, r.Cause, r.Detail = e.blame(o)
	if r.Cause == route.CauseUnreachable {
		r.LinkError = e.servers[o.call.Server].LinkError()
	}
	e.complete(o, r)
}

// step adds an event to an operation's timeline.
func (e *Engine) step(o *op, s Step) {
	if e.o.Trace && o.ownCallTo == nil {
		s.Op = o.id
		e.out.Steps = append(e.out.Steps, s)
	}
}

// stepOf is step for a transfer. Transfers of a batch and abandoned transfers have no timeline.
func (e *Engine) stepOf(t *transfer, s Step) {
	if !t.reported && t.op.size == 0 {
		e.step(t.op, s)
	}
}
