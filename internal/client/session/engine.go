package session

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// OpID names one operation of an engine.
type OpID uint64

// Options configure an Engine. The zero value of a field takes its default. A tick is 10 ms.
type Options struct {
	Topology      *shard.Topology // required, valid
	DeadlineTicks uint64          // of a transfer, then it is poisoned: default 300 (3 s)
	GraceTicks    uint64          // how long poison may take: default 100 (1 s)
	AnswerTicks   uint64          // silence after which another replica is asked: default 50 (500 ms)
	BusyTicks     uint64          // how long a transfer waits under overload: default 25 (250 ms)
	AuditTicks    uint64          // how long an audit may try: default 1000 (10 s)
	MaxInFlight   int             // operations in flight; more wait in a queue: default 65536
	Trace         bool            // emit steps
	CrashPoint    int             // docs/PROTOCOL.md, section 11: 1 to 8; 0: never
}

func (o Options) withDefaults() Options {
	set := func(v *uint64, n uint64) {
		if *v == 0 {
			*v = n
		}
	}
	set(&o.DeadlineTicks, 300)
	set(&o.GraceTicks, 100)
	set(&o.AnswerTicks, 50)
	set(&o.BusyTicks, 25)
	set(&o.AuditTicks, 1000)
	if o.MaxInFlight <= 0 {
		o.MaxInFlight = 65536
	}
	return o
}

// Effects is what Flush wants done. Its slices are valid until the next Flush.
type Effects struct {
	Connects  []shard.ServerID // dial these; answer with ConnUp, ConnDown or ConnUnfit
	Sends     []Send
	Steps     []Step
	Committed []Committed // of batches
	Dones     []Done
	Crash     bool // end the process, after everything else
}

// Send hands messages to one server's connection, in order.
type Send struct {
	Server   shard.ServerID
	Messages []wire.Message
}

// Step is one part of an operation's course; the shell stamps it. Actor 0 is the client.
type Step struct {
	Op      OpID
	Actor   shard.ID
	Kind    StepKind
	To      shard.ID // with StepSent
	Request string   // with StepSent: its name in docs/PROTOCOL.md
	Text    string
}

// Done completes an operation, or of a batch the transfer at Place.
type Done struct {
	Op     OpID
	Place  uint32
	Result Result
}

// Result is how an operation ended.
type Result struct {
	Decision txn.Decision // of a call: DecidedUnavailable if Reply is nil
	Reason   ledger.Reason
	txn.Explanation
	Shard     shard.ID         // with unavailable and unknown: which cluster did not answer
	Cause     Cause            // with unavailable and unknown
	Detail    string           // with unavailable and unknown: what was seen
	LinkError string           // with CauseUnreachable: what ended the last connection, if anything did
	NotFound  bool             // Resolve: every shard answered and none knows the id
	Operation ledger.Operation // the transfer; of one that never became known, an empty record with the id
	Cross     bool
	Reply     *wire.Reply // of a call
	Audit     *Audit      // of an audit; nil: it came to nothing, Shard and Detail say why
	Server    shard.ServerID
}

// Call is one request whose reply the caller wants as it is.
type Call struct {
	Shard  shard.ID       // whose leader is asked, if Server is 0
	Server shard.ServerID // asked alone, whatever it is
	Ticks  uint64         // how long to wait: default DeadlineTicks
	// Build returns the request under the header that it is given. It may be called again.
	Build func(wire.Header) wire.Message
}

// Engine is a client's engine. It is not safe for concurrent use.
type Engine struct {
	o       Options
	routes  shard.Map
	shards  []*shardState  // sorted by id
	servers []*serverState // sorted by id

	now      uint64
	ops      Table[*op]
	inFlight int
	waiting  []pending // over MaxInFlight, oldest first
	load     load

	requests  Table[*request]
	timers    map[uint64][]timer
	delayed   []delayed
	direct    []*item // calls to one server, not sent yet
	finishing int     // FINISH requests without an answer
	draining  bool

	crash crash
	out   Effects
	given Effects // that the last Flush returned
}

// pending is a transfer, or another operation, that waits for room.
type pending struct {
	op       *op
	transfer *transfer
}

// opKind tells operations apart.
type opKind uint8

const (
	opTransfer opKind = 1 + iota // one transfer, or a batch
	opSettle
	opCall
	opAudit
)

// op is one operation of a caller.
type op struct {
	id       OpID
	kind     opKind
	admitted bool // of a transfer: each has its own
	over     bool
	since    uint64 // tick at which it was begun

	size      int        // transfers of a batch, each of which is told by its place; 0: it is none
	transfers []transfer // by place
	parts     []*part    // of a batch: transfers that are on their way as a whole
	live      int        // transfers that are not over
	graceEnds uint64     // tick for which the last timer was armed that ends their grace

	settle *resolution // opSettle
	call   *Call       // opCall
	audit  *audit      // opAudit
	probes *shardState // a call of the engine's own, to see whether the shard serves
	items  []*item     // that were asked, but for those of transfers
}

// New returns an engine without connections.
func New(o Options) *Engine {
	e := &Engine{o: o.withDefaults(), routes: o.Topology.Map(), timers: map[uint64][]timer{}, now: 1}
	for i := range o.Topology.Clusters {
		c := &o.Topology.Clusters[i]
		sh := &shardState{id: c.Shard, window: e.o.MaxInFlight, doubtful: true}
		for _, s := range c.Servers {
			srv := &serverState{id: s.ID, addr: s.Addr, shard: sh}
			sh.servers = append(sh.servers, srv)
			e.servers = append(e.servers, srv)
		}
		e.shards = append(e.shards, sh)
	}
	slices.SortFunc(e.shards, func(a, b *shardState) int { return int(a.id) - int(b.id) })
	slices.SortFunc(e.servers, func(a, b *serverState) int { return int(a.id) - int(b.id) })
	return e
}

// Call sends one request to a shard's leader or to one server.
func (e *Engine) Call(c Call) OpID {
	ticks := c.Ticks
	if ticks == 0 {
		ticks = e.o.DeadlineTicks
	}
	return e.beginOp(&op{kind: opCall, call: &c}, ticks)
}

// beginOp begins an operation that is no transfer and may take so many ticks.
func (e *Engine) beginOp(o *op, ticks uint64) OpID {
	e.addOp(o)
	e.arm(ticks, timerOp, uint64(o.id))
	e.armReach(o)
	e.admit(o)
	return o.id
}

// addOp numbers an operation that begins.
func (e *Engine) addOp(o *op) {
	o.since = e.now
	o.id = OpID(e.ops.Add(o))
}

// admit starts an operation that is no transfer, or queues it if too many are in flight.
func (e *Engine) admit(o *op) {
	if e.inFlight >= e.o.MaxInFlight {
		e.waiting = append(e.waiting, pending{op: o})
		return
	}
	o.admitted = true
	e.inFlight++
	switch o.kind {
	case opSettle:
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

// Abandon answers an operation at once with what is known.
func (e *Engine) Abandon(id OpID) {
	switch o := e.ops.Get(uint64(id)); {
	case o == nil:
	case o.kind == opTransfer:
		e.each(o, e.abandonTransfer)
	default:
		e.expireOp(o)
	}
}

// Tick advances the engine's clock by 10 ms.
func (e *Engine) Tick() {
	e.now++
	e.tickLoad()
	due := e.timers[e.now]
	delete(e.timers, e.now)
	for _, t := range due {
		for n := range uint64(t.count) {
			e.fire(t.kind, t.id+n)
		}
	}
	e.tickDelayed()
	e.crashTick()
}

// Drain makes every following Flush send buffered FINISH messages at once.
func (e *Engine) Drain() { e.draining = true }

// Finishing returns how many FINISH messages are buffered or not yet answered.
func (e *Engine) Finishing() int {
	n := e.finishing
	for _, sh := range e.shards {
		n += len(sh.finishes)
	}
	return n
}

// InFlight returns the number of operations that are not over, queued ones and the engine's own
// included.
func (e *Engine) InFlight() int { return e.ops.Len() }

// complete ends an operation that is no transfer and tells its caller.
func (e *Engine) complete(o *op, r Result) {
	o.over, o.items = true, nil
	e.ops.Remove(uint64(o.id))
	if o.admitted {
		e.inFlight--
	}
	if o.probes != nil {
		o.probes.probing = false
		return
	}
	e.out.Dones = append(e.out.Dones, Done{Op: o.id, Result: r})
}

// fail ends an operation that is no transfer without an answer.
func (e *Engine) fail(o *op) {
	r := Result{Decision: txn.DecidedUnavailable}
	r.Shard, r.Cause, r.Detail = e.blame(o)
	if r.Cause == CauseUnreachable {
		r.LinkError = e.server(o.call.Server).lastError
	}
	e.complete(o, r)
}

// enqueue asks something that is no transfer.
func (e *Engine) enqueue(it *item) {
	it.op.items = append(it.op.items, it)
	e.requeue(it)
}

// requeue makes an item go out with the next flush to its shard.
func (e *Engine) requeue(it *item) {
	if it.queued || it.done() {
		return
	}
	it.queued = true
	switch {
	case it.server != nil:
		e.direct = append(e.direct, it)
	case it.kind == itemTransfer:
		it.shard.transfers = append(it.shard.transfers, it)
	default:
		it.shard.ready = append(it.shard.ready, it)
	}
}

// step records a part of an operation's course.
func (e *Engine) step(o *op, s Step) {
	if e.o.Trace && o.probes == nil {
		s.Op = o.id
		e.out.Steps = append(e.out.Steps, s)
	}
}

// stepOf is step for a transfer. Those of a batch have none, nor has one whose caller has gone.
func (e *Engine) stepOf(t *transfer, s Step) {
	if !t.told && t.op.size == 0 {
		e.step(t.op, s)
	}
}
