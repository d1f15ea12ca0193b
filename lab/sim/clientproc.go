package sim

import (
	"cmp"
	"fmt"

	"raftbank/internal/client/route"
	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// In raftbank, the client drives the two-phase commit: it sends PREPARE to the participants,
// collects their certificates, and delivers them with FINISH. If it dies halfway, the shards must
// finish the transfer themselves (docs/internals/protocol.md).
//
// The client's logic is in session.Driver, which does no I/O and calls a session.Host instead. This
// file is the simulated host. It connects the driver to the simulated network and clock, shows its
// requests to the checkers, and kills and restarts the process.

const clientTickUs = 10 * millisecond

// clientProc is one client process: a session.Driver and its connections. The workload's record of
// what the client has submitted survives a crash, like a journal.
type clientProc struct {
	w          *world
	id         int // numbered from 1
	rng        random
	up         bool
	boot       uint64 // counts starts and deaths, to cancel the events of earlier processes
	driver     *session.Driver[*conn, *awaitedOp]
	flushDue   bool
	busy       int       // operations of the workload in flight
	readsAt    int64     // when a slow reader resumes reading
	outageUs   int64     // its last tick at which a cluster was down, or 0; only with Options.IDCheck
	crashPoint int       // where the current process is to crash, or 0
	operator   *operator // nil for a client of the workload
	caller     string    // the caller on whose behalf the next operation is sent
}

// awaitedOp is an operation in flight: a single submission, or all submissions of a batch in order.
// An element becomes nil when its outcome arrives.
type awaitedOp []*submission

func newClientProc(w *world, id int) *clientProc {
	return &clientProc{w: w, id: id, rng: newRandom(w.o.Seed, fmt.Sprintf("client %d", id))}
}

func (c *clientProc) name() string { return fmt.Sprintf("client %d", c.id) }

func (c *clientProc) alive(boot uint64) bool { return c.up && c.boot == boot }

// after schedules an event that is dropped if the current process dies first.
func (c *clientProc) after(us int64, do func()) {
	c.w.push(us, event{do: do, client: c, boot: c.boot})
}

// start starts a process, unless one is running. crashPoint is the step of a transfer at which it
// is to crash (docs/internals/protocol/invariants.md), or 0.
func (c *clientProc) start(crashPoint int) {
	if c.up {
		return
	}
	if c.w.faultsStopped {
		crashPoint = 0
	}
	c.boot++
	c.up, c.crashPoint = true, crashPoint
	// Like the HTTP API's client, half of the clients do not wait for a cluster that stays down.
	failFast := c.operator == nil && c.id%2 == 0
	c.driver = session.NewDriver(session.Options{Topology: c.w.founding, CrashPoint: crashPoint, Trace: c.w.traceOut != nil, FailFast: failFast}, c)
	c.flushDue, c.busy = false, 0
	c.chooseCaller()
	c.w.tracef(c.name(), "starts, crash point %d", crashPoint)
	c.after(c.rng.between(0, clientTickUs), c.tick)
	if c.operator != nil {
		c.operator.run()
		return
	}
	c.w.load.begin(c)
}

func (c *clientProc) tick() {
	c.after(clientTickUs, c.tick)
	c.driver.Tick()
	if c.w.o.IDCheck && len(c.driver.Outages()) > 0 {
		c.outageUs = c.w.now
	}
	c.flush()
}

// scheduleFlush flushes the driver after a short delay, so that work until then forms one batch.
func (c *clientProc) scheduleFlush() {
	if !c.flushDue {
		c.flushDue = true
		c.after(c.rng.between(0, 50), c.flush)
	}
}

func (c *clientProc) flush() {
	c.flushDue = false
	c.driver.Flush()
}

// ask registers an operation that the driver has begun, so that its outcomes are passed to
// deliverOutcome.
func (c *clientProc) ask(op session.OpID, subs ...*submission) {
	c.driver.Await(op, len(subs), (*awaitedOp)(&subs))
	c.w.check.actors.noteSubmissions(c, subs)
	c.chooseCaller()
	c.busy++
	c.scheduleFlush()
}

// view returns the topology that the client knows, which may lack recent splits. A split after a
// loss of data is left out, since the checkers no longer follow the logs then.
func (c *clientProc) view() *shard.Topology { return c.driver.Topology().At(c.w.table.Version()) }

// home returns the shard of an account as the client knows it.
func (c *clientProc) home(a shard.Account) shard.ID {
	id, _ := c.view().ShardOf(a)
	return id
}

// call sends a request. Its placement version defaults to that of the client's current table.
func (c *clientProc) call(call session.Call) session.OpID {
	call.Version = cmp.Or(call.Version, c.view().Version())
	return c.driver.Call(call)
}

// Dial implements session.Host.
func (c *clientProc) Dial(id shard.ServerID) *conn { return c.w.net.dial(c, id) }

// Send implements session.Host.
func (c *clientProc) Send(k *conn, ms []wire.Message) {
	for _, m := range ms {
		switch m := m.(type) {
		case *wire.PrepareRequest:
			c.w.check.preparesInOrder(c.name(), m)
		case *wire.InquireRequest:
			c.w.check.cards.forcedIsNotPoisoned(c.name(), m)
		}
		c.w.net.request(k, m)
	}
}

// Step implements session.Host.
func (c *clientProc) Step(a *awaitedOp, st *session.Step) {
	actor := ""
	if st.Actor != 0 {
		actor = st.Actor.String()
	}
	c.w.tracef(c.name(), "%s: %s %s", (*a)[0].name(), actor, st.Text)
}

// Committed implements session.Host.
func (c *clientProc) Committed(a *awaitedOp, r *session.Committed, last bool) {
	for n := range r.Count {
		c.deliverOutcome(a, r.Place(n), &session.Result{Decision: txn.DecidedCommitted, CommitNs: r.CommitNs}, last && n+1 == r.Count)
	}
}

// Done implements session.Host.
func (c *clientProc) Done(a *awaitedOp, d *session.Done, last bool) {
	c.deliverOutcome(a, d.Place, &d.Result, last)
}

// deliverOutcome passes an outcome to the workload. It checks that no submission gets two outcomes.
func (c *clientProc) deliverOutcome(a *awaitedOp, place uint32, r *session.Result, last bool) {
	sub := (*a)[place]
	if sub == nil {
		c.w.fail(CheckAgreement, "%s received a second outcome for transfer %d of a batch, want exactly one", c.name(), place)
		return
	}
	(*a)[place] = nil
	if last {
		c.busy--
	}
	c.w.check.reuseRefusalIsJustified(sub, c.name(), r)
	c.w.load.handleResult(c, sub, r)
}

// Crash implements session.Host.
func (c *clientProc) Crash(bool) {
	c.w.countFault(faultCrashPoint)
	c.w.countRecovery("client died at a crash point")
	c.die("at its crash point")
}

// readLater stops the client from reading replies for a while, like an overloaded application.
func (c *clientProc) readLater(us int64) {
	c.readsAt = c.w.capAtFaultsEnd(c.w.now + us)
	c.w.tracef(c.name(), "stops reading replies until %d ms", c.readsAt/millisecond)
}

// die ends the process, if there is one, and schedules a restart. The client never receives the
// outcomes of its operations in flight.
func (c *clientProc) die(how string) {
	if !c.up {
		return
	}
	c.up = false
	c.boot++
	c.w.tracef(c.name(), "dies %s", how)
	c.w.net.breakClientConns(c)
	wait := c.rng.between(0, 8*second)
	if c.w.faultsStopped {
		wait = 0
	}
	c.w.after(wait, func() { c.start(0) })
}

// disarm removes the client's crash point, if it has one, by restarting the client.
func (c *clientProc) disarm() {
	if c.crashPoint != 0 {
		c.die("to restart without a crash point")
		c.start(0)
	}
}

// connected, down and receive pass the events of a connection to the driver.
func (c *clientProc) connected(k *conn) {
	// Imitate the handshake, in which the server sends its placement table.
	if m := k.server.machine; m != nil && c.w.growing.tableOnConnect {
		c.driver.Adopt(c.w.keys.SignTable(m.State().Table().Splits()))
	}
	c.driver.Up(k.server.id, k)
	c.scheduleFlush()
}

func (c *clientProc) down(k *conn, why string) {
	c.driver.Down(k.server.id, k, route.CauseOther, why)
	c.scheduleFlush()
}

func (c *clientProc) receive(k *conn, m wire.Message) {
	c.driver.Receive(k.server.id, k, m)
	c.scheduleFlush()
}
