package sim

import (
	"slices"
	"testing"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/support/invariant"
)

const pipelinedMark = "replica: several entries were in flight to distant followers"

// steadyBank has three clusters, no faults, a fixed round trip, and only the test's payments.
type steadyBank struct {
	*world
	t      *testing.T
	tookUs []int64
}

func newSteadyBank(t *testing.T, roundTripUs int64) *steadyBank {
	o := Options{Seed: 1, Shards: 3, Replicas: 3, Clients: 1, IDCheck: true, Faults: []string{noFaults}}
	p := drawPlan(o, newRandom(o.Seed, "plan"))
	p.delayMinUs, p.delayMaxUs = roundTripUs/2, roundTripUs/2
	p.fsyncUs = millisecond
	p.opening = 1000
	p.thinkUs = 1e6 * second
	b := &steadyBank{world: newWorld(o, p, nil), t: t}
	b.build()
	b.runFor(8 * second)
	return b
}

func (b *steadyBank) runFor(us int64) {
	b.until(b.now+us, func() bool { return false })
	if v := b.report.Violation; v != nil {
		b.t.Fatalf("%s: %s", v.Check, v.Text)
	}
}

// pay makes a payment with a chosen id between two random accounts.
func (b *steadyBank) pay(then func()) {
	l, c := b.load, b.clients[0]
	order := l.rng.Perm(len(l.accounts))
	k := l.content(ledger.Transfer{
		ID: l.newID(), Debit: l.accounts[order[0]], Credit: l.accounts[order[1]], Amount: ledger.Units(1),
	}.Record())
	k.asks++
	s := &submission{kind: askTransfer, content: k, id: k.ID}
	s.answered = func(r *session.Result) {
		if r.Decision != txn.DecidedCommitted {
			b.t.Errorf("a payment ended as %s", r.Decision)
		}
		b.tookUs = append(b.tookUs, b.now-s.start)
		b.after(0, then)
	}
	l.begun(c, c.driver.Transfer(k.op, session.Chosen), s)
}

// measure runs the planned payments, and returns their median latency and the entries per payment.
func (b *steadyBank) measure(payments int) (medianUs int64, entries float64) {
	before := b.proposals()
	b.runFor(4 * second)
	if len(b.tookUs) != payments {
		b.t.Fatalf("%d of %d payments have ended", len(b.tookUs), payments)
	}
	slices.Sort(b.tookUs)
	medianUs = b.tookUs[payments/2]
	entries = float64(b.proposals()-before) / float64(payments)
	b.t.Logf("median %d µs, %.2f entries per payment", medianUs, entries)
	return medianUs, entries
}

func (b *steadyBank) proposals() (n uint64) {
	for _, s := range b.servers {
		n += s.machine.Group.Counters["proposals"]
	}
	return n
}

// The id check takes two round trips, and so does the vote.
func TestDistantPaymentsDoNotWaitForEachOther(t *testing.T) {
	const payments, roundTripUs = 300, 30 * millisecond
	b := newSteadyBank(t, roundTripUs)
	for range payments {
		b.after(b.rng.between(0, 3*second), func() { b.pay(func() {}) })
	}
	if medianUs, _ := b.measure(payments); medianUs > 4*roundTripUs+5*millisecond {
		t.Errorf("the median is %d µs, want four round trips and a sync", medianUs)
	}
}

func TestBusyFastNetworkKeepsOneEntryInFlight(t *testing.T) {
	const payments = 300
	b := newSteadyBank(t, millisecond)
	for range payments {
		b.after(b.rng.between(0, 100*millisecond), func() { b.pay(func() {}) })
	}
	b.measure(payments)
	if slices.Contains(invariant.Reached(), pipelinedMark) {
		t.Error("several entries were in flight")
	}
}

// A payment has 1.7 participants on average.
func TestLoneCallersFinishSharesAnEntry(t *testing.T) {
	const payments = 200
	b := newSteadyBank(t, 200)
	var next func()
	next = func() {
		if len(b.tookUs) < payments {
			b.pay(next)
		}
	}
	next()
	if _, entries := b.measure(payments); entries > 1.9 {
		t.Errorf("%.2f entries per payment, want about one per participant", entries)
	}
}

func TestOrdinarySeedsHaveSeveralEntriesInFlight(t *testing.T) {
	for seed := range uint64(40) {
		o := Options{Seed: seed, DurationMs: shortMs}
		if p := drawPlan(o, newRandom(seed, "plan")); p.delayMinUs < millisecond || p.replicas == 1 {
			continue
		}
		if slices.Contains(Run(o, nil).Marks, pipelinedMark) {
			return
		}
	}
	t.Error("none of 40 seeds had several entries in flight")
}
