package sim

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash"
	"io"
	"runtime/debug"
	"slices"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/support/invariant"
	"raftbank/lab/planted"
)

// This file is the simulator's main loop. Everything that happens, such as the arrival of a
// message, a server's tick or a fault, is an event in one queue that is ordered by simulated time.
// The loop sets the clock to the earliest event and runs it, and that event schedules further
// events. Waiting therefore takes no real time, and the order of events depends only on the seed.
//
// Run builds the bank and takes it through the phases that doc.go describes. The time limits of the
// liveness phase catch bugs that give no wrong answer, such as a transfer that stays prepared and
// keeps its payer's money reserved forever. See docs/internals/simulation.md.

// event is something that happens at a simulated time.
type event struct {
	at  int64
	seq uint64 // orders events with the same time: first scheduled, first run
	do  func()
	// server or client, if set, is the process that owns the event, and boot is its boot counter
	// when the event was scheduled. The event is dropped if the process has died since.
	server *server
	client *clientProc
	boot   uint64
}

// eventQueue is a binary heap of events, earliest first. It does not use container/heap, which
// would allocate for every event in the simulator's innermost loop.
type eventQueue []event

func (e *event) before(o *event) bool { return e.at < o.at || e.at == o.at && e.seq < o.seq }

func (q *eventQueue) push(e event) {
	h := append(*q, e)
	i := len(h) - 1
	for i > 0 {
		up := (i - 1) / 2
		if !e.before(&h[up]) {
			break
		}
		h[i] = h[up]
		i = up
	}
	h[i] = e
	*q = h
}

// pop removes and returns the earliest event. The queue must not be empty.
func (q *eventQueue) pop() event {
	h := *q
	first, last := h[0], h[len(h)-1]
	h[len(h)-1] = event{}
	h = h[:len(h)-1]
	*q = h
	if len(h) == 0 {
		return first
	}
	i := 0
	for {
		down := 2*i + 1
		if down >= len(h) {
			break
		}
		if down+1 < len(h) && h[down+1].before(&h[down]) {
			down++
		}
		if !h[down].before(&last) {
			break
		}
		h[i] = h[down]
		i = down
	}
	h[i] = last
	return first
}

// world is one simulated bank.
type world struct {
	o        Options
	plan     plan
	founding *shard.Topology // the configuration of the first servers and of all clients
	topology *shard.Topology // includes every split that some server has applied
	table    shard.Map       // the placement table of topology
	keys     *txn.KeyRing
	rng      random

	now   int64  // simulated microseconds
	seq   uint64 // the sequence number of the event that was scheduled last
	queue eventQueue

	net           *network
	servers       []*server // sorted by id
	groups        map[shard.ID][]*server
	clients       []*clientProc
	load          *workload
	nemesis       *nemesis
	check         *checker
	loss          loss    // the deliberate loss of committed data, if any (loss.go)
	growing       growing // the state of the splits (grow.go)
	faultsStopped bool    // set after the safety phase: no new faults or random transfers
	healedAtUs    int64   // when the liveness phase began

	report   *Report
	fired    map[Check]bool // the checkers that have found a violation
	hash     hash.Hash      // the trace hash
	hashBuf  []byte         // scratch space for the input of hash
	traceOut io.Writer      // receives the lines of --trace, or is nil
	stopped  bool           // a violation has ended the run
}

// Run simulates one bank and reports what it found. If trace is not nil, it receives a readable log
// of the run. Run replaces crypto/rand.Reader, so calls must not overlap.
func Run(o Options, trace io.Writer) *Report {
	defer seedElections(o.Seed)()
	bug, _ := planted.Named(o.Planted)
	planted.Plant(bug.Bug)
	defer planted.Plant(planted.None)

	if o.Choose {
		o = o.chosen()
	}
	o.Rot = o.Rot || slices.Contains(o.Faults, string(faultRot)) || slices.Contains(o.Faults, string(faultLostBlock))
	o.Pack = o.Pack || o.Rot
	w := newWorld(o, drawPlan(o, newRandom(o.Seed, "plan")), trace)
	w.build()
	w.run()
	w.report.Marks = invariant.Reached()
	w.report.TraceHash = hex.EncodeToString(w.hash.Sum(nil))
	w.count("bank", "simulated seconds", int(w.now/second))
	return w.report
}

// seedElections replaces crypto/rand.Reader, from which raft draws its election timeouts.
func seedElections(seed uint64) (restore func()) {
	before := rand.Reader
	rand.Reader = newRandom(seed, "crypto")
	return func() { rand.Reader = before }
}

// newWorld returns a bank that is not built yet.
func newWorld(o Options, p plan, trace io.Writer) *world {
	w := &world{o: o, plan: p, rng: newRandom(o.Seed, "world"), hash: sha256.New(), traceOut: trace, fired: map[Check]bool{}}
	w.founding, w.groups = w.plan.topology(), map[shard.ID][]*server{}
	w.topology, w.table = w.founding, w.founding.Map()
	w.keys = &txn.KeyRing{Bank: txn.BankID{1, 2, 3}, Keys: []txn.Key{{ID: 1, Secret: [32]byte{7}}}}
	w.report = &Report{Seed: o.Seed, Repeat: o.Line(), Counts: Counts{}}
	w.report.Shape = fmt.Sprintf("%d shards of %d replicas, %d accounts each, %d clients",
		w.plan.shards, w.plan.replicas, w.plan.accounts, w.plan.clients)
	invariant.Forget()
	return w
}

// build creates the network, checkers, servers and clients, and schedules their first events.
func (w *world) build() {
	w.net = newNetwork(w)
	w.check = newChecker(w)
	for _, c := range w.topology.Clusters {
		for _, s := range c.Servers {
			w.addServer(s.ID, c.Shard, w.founding)
		}
	}
	for _, s := range w.servers {
		w.after(w.rng.between(0, 200*millisecond), s.start)
	}
	w.load = newWorkload(w)
	for i := range w.plan.clients {
		c := newClientProc(w, i+1)
		w.clients = append(w.clients, c)
		w.after(w.rng.between(0, second), func() { c.start(0) })
	}
	w.nemesis = newNemesis(w)
	w.loss = newLoss(w)
	w.planBriefJumps()
	w.planGrowth()
	w.planRot()
	w.planLostBlocks()
	w.planSumsFault()
	w.nemesis.planLastBlock()
}

// capAtFaultsEnd returns t, or the end of the safety phase if that is earlier. Injected delays use
// it so that they do not extend into the liveness phase. The result is never in the past.
func (w *world) capAtFaultsEnd(t int64) int64 { return max(w.now, min(t, w.plan.durationUs)) }

// run runs the safety phase and then the liveness phase.
func (w *world) run() {
	// The final checkers run outside any event, and a faulty bank can make them panic.
	defer func() {
		if v := recover(); v != nil {
			w.violated(CheckPanic, "%v\n%s", v, shortStack())
		}
	}()
	w.after(w.rng.between(200*millisecond, 2*second), w.nemesis.strike)
	if w.loss.kind != "" {
		w.runWithLoss()
		return
	}
	w.until(w.plan.durationUs, func() bool { return false })
	w.runLivenessPhase()
}

// runLivenessPhase stops the faults and checks the promise of progress: the bank recovers, gives
// every transfer an outcome and accepts new ones, each within a time limit.
func (w *world) runLivenessPhase() {
	w.faultsStopped, w.healedAtUs = true, w.now
	w.tracef("world", "the liveness phase begins: faults stop and processes restart")
	// Heal everything, except for a minority of servers that may stay faulty ("linger"). Then wait
	// for the bank to settle.
	w.nemesis.heal()
	w.nemesis.linger()
	w.check.setFinishDeadlines()
	if w.o.Splits {
		w.until(w.now+growUs, func() bool { return len(w.check.unfinishedGrowth()) == 0 })
	}
	w.load.lenders.awaitCallers()
	if !w.awaitSettled() {
		w.fail(CheckProgress, "the bank has not settled %d s after the last fault: %s", (w.now-w.healedAtUs)/second, w.check.unsettled())
	}
	// Resolve the transfers whose outcomes are still open. A slow leader gets more time.
	w.load.resolveAll()
	if !w.until(w.now+resolveUs, w.load.resolved) && !(w.nemesis.hadSlowLeader() && w.until(w.now+w.load.extraResolveUs(), w.load.resolved)) {
		w.fail(CheckProgress, "requests are still unresolved %d s after the bank settled: %s", resolveUs/second, w.load.unresolved())
	}
	if !w.until(w.now+settleUs, w.check.settled) {
		w.fail(CheckProgress, "the bank has not settled after all transfers were resolved: %s", w.check.unsettled())
	}
	// Let requests compete: first reversals (full refunds) of one payment, then transfers of the
	// same money, then payments under the same id. In each race, one request must win.
	reversals := w.load.submitRivalReversals()
	if !w.until(w.now+settleUs, w.check.settled) {
		w.fail(CheckProgress, "the bank has not settled after competing reversals: %s", w.check.unsettled())
	}
	w.check.oneReversalWins(reversals)
	race := w.load.contend()
	if !w.until(w.now+settleUs, w.check.settled) {
		w.fail(CheckProgress, "the bank has not settled after transfers competed for the same money: %s", w.check.unsettled())
	}
	w.check.oneRivalIsPaid(race)
	contents := w.load.submitRivalContents()
	if !w.until(w.now+settleUs, w.check.settled) {
		w.fail(CheckProgress, "the bank has not settled after payments competed for the same id: %s", w.check.unsettled())
	}
	w.check.oneContentIsPaid(contents)
	// The bank must still carry out new transfers.
	w.load.sendLastTransfers()
	if !w.until(w.now+lastUs, w.load.lastEnded) {
		w.fail(CheckProgress, "the last transfers have not ended after %d s on a settled bank: %s", lastUs/second, w.load.lastOpen())
	}
	if !w.until(w.now+settleUs, w.check.settled) {
		w.fail(CheckProgress, "the bank has not settled after the last transfers: %s", w.check.unsettled())
	}
	// Heal the lingering servers too, then run the checks that need the whole run.
	if w.nemesis.endLingering() {
		w.settleAfterLingering()
	}
	w.awaitRepairs()
	w.awaitPurges()
	if !w.stopped {
		w.check.atEnd()
	}
}

// settleAfterLingering waits for the bank to settle after the last faulty servers were healed. It
// then repeats the requests that were allowed to fail under a slow leader, which must now succeed.
func (w *world) settleAfterLingering() {
	if !w.awaitSettled() {
		w.fail(CheckProgress, "the bank has not settled after the lingering servers were healed: %s", w.check.unsettled())
	}
	w.load.askAgain()
	if !w.until(w.now+resolveUs, w.load.resolved) || !w.until(w.now+settleUs, w.check.settled) {
		w.fail(CheckProgress, "work remains %d s after the lingering servers were healed: %s; %s", resolveUs/second, w.load.unresolved(), w.check.unsettled())
	}
}

// Time limits of the liveness phase. After a transfer has been prepared for 5 s, it is poisoned:
// participants that have not voted are made to vote no. It may need 5 s more to finish
// (docs/internals/protocol/outcome.md). Restarts and elections come before that.
const (
	settleUs = 20 * second
	// healthyUs is the time after the last fault by which every shard has restarted enough servers,
	// and has a leader that knows the prepared transfers.
	healthyUs = 2 * second
	pendingUs = 10 * second // how long a transfer may stay prepared: 5 s until poison, plus 5 s
	resolveUs = 20 * second
	// slowResolveUs is the extra time for resolving transfers if a slow server has been leader, and
	// slowRoundUs is added for each round of requests. On average, a round takes four messages of
	// 210 ms (client to leader to followers, and back) and two turns of 100 ms.
	slowResolveUs = 100 * second
	slowRoundUs   = 1050 * millisecond
	// installUs is the time for a replica to restart from a fetched checkpoint and receive the
	// entries that follow it.
	installUs = 2 * second
	// slowPartUs is the time to fetch one part of a checkpoint from a source in troubleSlow: 400 ms
	// for the request, 250 and 200 ms for the source's tick and turn, and 400 ms for the reply. The
	// next part is requested only when this one has arrived.
	slowPartUs = 1250 * millisecond
)

// awaitSettled runs events until the bank has settled, and reports whether it did so in time. A
// plan may limit the sending of checkpoints to 80 kB/s, so fetching a large checkpoint can outlast
// settleUs. The time limit is then extended once, by the time that the remaining bytes need.
func (w *world) awaitSettled() bool {
	if w.until(w.now+settleUs, w.check.settled) {
		return true
	}
	more := w.fetchUs()
	if more == 0 || !w.until(w.now+more+installUs, w.check.settled) {
		return false
	}
	w.countRecovery("came to rest later, since a checkpoint was fetched slowly")
	return true
}

// fetchUs returns the time needed to complete the checkpoint fetches in progress, or 0 if there are
// none. A source sends at least one part per tick unless it is slow. The fetches of one shard add
// up, because they may have the same source.
func (w *world) fetchUs() int64 {
	missing, each := map[shard.ID]uint64{}, map[shard.ID]int64{}
	for _, s := range w.servers {
		if s.up && s.intake != nil {
			have, of := s.intake.Done()
			missing[s.shard] += of - min(have, of)
			each[s.shard] = max(each[s.shard], s.partUs())
		}
	}
	var most int64
	part := uint64(w.plan.fetches.limits.PartBytes)
	for id, n := range missing { // order does not matter for a maximum
		most = max(most, int64((n+part-1)/part)*each[id])
	}
	return most
}

// partUs returns how long the server may take to fetch one part of a checkpoint.
func (s *server) partUs() int64 {
	if s.partFrom != nil && s.partFrom.trouble == troubleSlow {
		return slowPartUs
	}
	return tickUs + millisecond // one tick of the slowest clock
}

// until runs events until done returns true, polling it ten times per simulated second. It returns
// false if the clock reaches the deadline, end, first. If a violation has stopped the run, it
// returns true.
func (w *world) until(end int64, done func() bool) bool {
	next := w.now
	for !w.stopped {
		if w.now >= next {
			if done() {
				return true
			}
			next = w.now + 100*millisecond
		}
		if len(w.queue) == 0 || w.queue[0].at > end {
			w.now = end
			return done()
		}
		w.runNext()
	}
	return true
}

// runNext advances the clock to the next event, and runs it.
func (w *world) runNext() {
	e := w.queue.pop()
	w.now = e.at
	w.report.Events++
	w.runEvent(e)
}

// runEvent runs one event. A panic of the code under test is a violation.
func (w *world) runEvent(e event) {
	defer func() {
		if v := recover(); v != nil {
			w.fail(CheckPanic, "%v\n%s", v, shortStack())
		}
	}()
	switch {
	case e.server != nil:
		if e.server.up && e.server.boot == e.boot {
			e.server.do(e.do)
		}
	case e.client != nil:
		if e.client.alive(e.boot) {
			e.do()
		}
	default:
		e.do()
	}
}

// shortStack returns the innermost 16 stack frames that belong to this module or to Raft.
func shortStack() string {
	var kept []string
	lines := strings.Split(string(debug.Stack()), "\n")
	for i := 1; i+1 < len(lines); i += 2 {
		name, _, _ := strings.Cut(lines[i], "(0x")
		if strings.Contains(name, "raftbank/") || strings.Contains(name, "raft/v3") {
			_, at, _ := strings.Cut(lines[i+1], "raftbank/")
			kept = append(kept, "    "+name+"  "+strings.TrimSpace(at))
		}
	}
	return strings.Join(kept[:min(len(kept), 16)], "\n")
}

// after schedules do to run in us simulated microseconds.
func (w *world) after(us int64, do func()) { w.push(us, event{do: do}) }

func (w *world) push(us int64, e event) {
	w.seq++
	e.at, e.seq = w.now+max(us, 0), w.seq
	w.queue.push(e)
}

// tracef writes a line of --trace. These lines are not part of the trace hash.
func (w *world) tracef(actor, format string, args ...any) {
	if w.traceOut == nil {
		return
	}
	_, _ = fmt.Fprintf(w.traceOut, "%4d.%06d  %-9s  %s\n", w.now/second, w.now%second, actor, fmt.Sprintf(format, args...))
}

// hashEvent adds an event and the current time to the trace hash. The meaning of a and b depends on
// kind: for a message between servers, they are the sender and the receiver.
func (w *world) hashEvent(kind byte, a, b uint64, data []byte) {
	w.hashBuf = append(w.hashHeader(kind, a, b, len(data)), data...)
	w.hash.Write(w.hashBuf)
}

func (w *world) hashHeader(kind byte, a, b uint64, size int) []byte {
	le, head := binary.LittleEndian, append(w.hashBuf[:0], kind)
	for _, v := range [...]uint64{uint64(w.now), a, b, uint64(size)} {
		head = le.AppendUint64(head, v)
	}
	return head
}

// hashResults adds the results of an applied entry to the trace hash.
func (w *world) hashResults(id shard.ID, index uint64, results []ledger.Result) {
	h := w.hashHeader('r', uint64(id), index, len(results))
	for i := range results {
		r := &results[i]
		h = append(h, byte(r.Code), byte(r.State), byte(r.Reason))
		h = binary.LittleEndian.AppendUint32(h, r.Epoch)
		h = binary.LittleEndian.AppendUint64(h, r.Row)
	}
	w.hashBuf = h
	w.hash.Write(h)
}

// hashDiskOp adds a disk operation to the trace hash. Reads count too, because a read can run into
// damage.
func (w *world) hashDiskOp(id shard.ServerID, op byte, name string, offset int64, size int) {
	h := w.hashHeader(op, uint64(id), uint64(offset), size)
	w.hashBuf = append(h, name...)
	w.hash.Write(w.hashBuf)
}
