package sim

import (
	"flag"
	"io"
	"slices"
	"testing"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/support/invariant"
)

var (
	scenarioSeed  = flag.Uint64("scenario-seed", 1, "vary the timing of the scenarios, which must pass with any seed")
	scenarioTrace = flag.Bool("scenario-trace", false, "print every event of a scenario")
)

// patienceUs bounds each wait of a scenario.
const patienceUs = 60 * second

// steadyBank is the simulated bank for scenarios, which are tests with scripted faults. It has
// three clusters, a fixed round-trip time, and only the test's payments and faults. A scenario
// names servers by their roles and waits for conditions or marks (marks.go), so it does not depend
// on timing. The same checkers run as in a random simulation.
type steadyBank struct {
	*world
	t      *testing.T
	tookUs []int64 // the latency of each payment that has been answered
}

// newSteadyBank starts a bank and gives it time to elect leaders. The functions in changes may
// alter its plan first.
func newSteadyBank(t *testing.T, roundTripUs int64, changes ...func(*plan)) *steadyBank {
	o := Options{Seed: 1, Shards: 3, Replicas: 3, Clients: 1, IDCheck: true, Faults: []string{noFaults}}
	p := drawPlan(o, newRandom(o.Seed, "plan"))
	p.delayMinUs, p.delayMaxUs = roundTripUs/2, roundTripUs/2
	p.fsyncUs = millisecond
	p.opening = 1000
	p.purgeTicks = 0
	p.thinkUs = 1e6 * second // so long that the client starts no random operations
	for _, change := range changes {
		change(&p)
	}
	o.Seed = *scenarioSeed
	t.Cleanup(seedElections(o.Seed))
	var trace io.Writer
	if *scenarioTrace {
		trace = t.Output()
	}
	b := &steadyBank{world: newWorld(o, p, trace), t: t}
	b.build()
	b.runFor(8 * second)
	invariant.Forget()
	return b
}

func (b *steadyBank) requireNoViolation() {
	b.t.Helper()
	if v := b.report.Violation; v != nil {
		b.t.Fatalf("%s: %s", v.Check, v.Text)
	}
}

func (b *steadyBank) runFor(us int64) {
	b.t.Helper()
	b.until(b.now+us, func() bool { return false })
	b.requireNoViolation()
}

// runUntil stops right after the event that makes a condition true.
func (b *steadyBank) runUntil(what string, done func() bool) {
	b.t.Helper()
	for deadline := b.now + patienceUs; !done(); {
		if b.now > deadline {
			b.t.Fatalf("timed out after %d simulated seconds while waiting for: %s\n%s", patienceUs/second, what, b.check.unsettled())
		}
		b.runNext()
		b.requireNoViolation()
	}
}

// runUntilMark runs until the invariant.Sometimes call with this mark is reached. It returns at
// once if that has already happened since the scenario's previous mark.
func (b *steadyBank) runUntilMark(mark string) {
	b.t.Helper()
	if !slices.Contains(marks, mark) {
		b.t.Fatalf("unknown mark %q: marks.go lists them", mark)
	}
	b.runUntil(mark, func() bool { return slices.Contains(invariant.Reached(), mark) })
	invariant.Forget()
}

// finish heals the bank, lets it settle, and runs the checkers that look at a whole run.
func (b *steadyBank) finish() {
	b.t.Helper()
	b.nemesis.endLingering()
	b.runLivenessPhase()
	b.requireNoViolation()
}

// leader waits until a shard has a leader that is not cut off, and returns it.
func (b *steadyBank) leader(id shard.ID) *server {
	b.t.Helper()
	leads := func(s *server) bool { return s.trouble == "" && s.machine != nil && s.machine.Group.IsLeader() }
	servers := b.serversOf(id)
	b.runUntil("a leader of "+id.String(), func() bool { return slices.ContainsFunc(servers, leads) })
	return servers[slices.IndexFunc(servers, leads)]
}

// follower returns a running server of a shard that is neither its leader nor cut off.
func (b *steadyBank) follower(id shard.ID) *server {
	b.t.Helper()
	leader, servers := b.leader(id), b.serversOf(id)
	at := slices.IndexFunc(servers, func(s *server) bool { return s != leader && s.up && s.trouble == "" })
	if at < 0 {
		b.t.Fatalf("%s has no healthy follower", id)
	}
	return servers[at]
}

// cut separates a server from its peers until heal. Clients still reach it.
func (b *steadyBank) cut(s *server) {
	s.trouble = troublePeer
	b.nemesis.keepCutOff()
}

// kill keeps a server down until heal.
func (b *steadyBank) kill(s *server) {
	s.trouble = troubleDown
	s.die(false, "killed")
}

// killForDiskLoss kills a server whose disk is about to be lost. It fails the test if a majority of
// the shard would lose its disks, unless plan.beyond allows that.
func (b *steadyBank) killForDiskLoss(s *server) {
	if !s.broken() && !b.plan.beyond && b.nemesis.brokenCount(s.shard) >= b.minority(s.shard) {
		b.t.Fatalf("a majority of %s would lose its disks, which exceeds the fault model: set plan.beyond", s.shard)
	}
	b.kill(s)
}

// wipe kills a server and empties its disk.
func (b *steadyBank) wipe(s *server) {
	b.killForDiskLoss(s)
	s.suspect = string(faultWipe)
	s.disk.wipe()
}

// damageLog kills a server and flips a bit in a synced block of its log.
func (b *steadyBank) damageLog(s *server) {
	b.killForDiskLoss(s)
	s.disk.damageLog(faultBitFlip, s.synced.generation)
}

// damageHistory kills a server and passes one block of its history to the callback, which damages
// the block or its file.
func (b *steadyBank) damageHistory(s *server, block int, change func(storedBlock)) {
	b.kill(s)
	s.disk.historyDamaged = true
	change(s.storedBlocks()[block])
}

// heal reconnects a server, and starts it if it is down. Its disk stays as it is.
func (b *steadyBank) heal(s *server) {
	s.trouble = ""
	b.nemesis.reconnect(b.nemesis.fromPeers(s))
	b.nemesis.keepCutOff()
	s.start()
}

// payUntil makes one payment after another until a condition is true.
func (b *steadyBank) payUntil(what string, done func() bool) {
	b.t.Helper()
	stopped := false
	var next func()
	next = func() {
		stopped = done()
		if !stopped {
			b.pay(next)
		}
	}
	next()
	b.runUntil(what, func() bool { return stopped })
}

// pay calls transfer with two random accounts.
func (b *steadyBank) pay(then func()) {
	accounts := b.load.accounts
	order := b.load.rng.Perm(len(accounts))
	b.transfer(accounts[order[0]], accounts[order[1]], then)
}

// transfer starts a payment of one unit, which must commit. The callback, if not nil, runs after
// the payment has been answered.
func (b *steadyBank) transfer(from, to shard.Account, then func()) {
	startUs := b.now
	b.submit(from, to, func(r *session.Result) {
		if r.Decision != txn.DecidedCommitted {
			b.t.Errorf("the payment from %d to %d ended as %s %s, want it committed", from, to, r.Decision, reasonText(r.Reason))
		}
		b.tookUs = append(b.tookUs, b.now-startUs)
		if then != nil {
			b.after(0, then)
		}
	})
}

// submit starts a payment of one unit, which may have any result.
func (b *steadyBank) submit(from, to shard.Account, answered func(*session.Result)) {
	l, c := b.load, b.clients[0]
	k := l.content(ledger.Transfer{ID: l.newID(), Debit: from, Credit: to, Amount: ledger.Units(1)}.Record())
	k.submissions++
	s := &submission{kind: askTransfer, content: k, id: k.ID, answered: answered}
	l.track(c, c.driver.Transfer(k.op, session.Chosen), s)
}
