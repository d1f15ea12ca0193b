package sim

import (
	"slices"
	"testing"

	"raftbank/internal/support/invariant"
)

// pipelinedMark is the invariant.Sometimes mark that a leader reaches when it has several entries
// in flight at once, which it should have only if its followers are far away.
const pipelinedMark = "replica: several entries were in flight to distant followers"

// measure runs the bank for four seconds, in which all scheduled payments must end. It returns
// their median latency and the average number of log entries that were proposed per payment.
func (b *steadyBank) measure(payments int) (medianUs int64, entries float64) {
	before := b.proposals()
	b.runFor(4 * second)
	if len(b.tookUs) != payments {
		b.t.Fatalf("%d of %d payments have ended after 4 s, want all", len(b.tookUs), payments)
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

// On a slow network, a payment must not wait for the log entries of other payments. It should take
// four round trips: two for the client's check that the id is unused, and two for the vote.
func TestDistantPaymentsDoNotWaitForEachOther(t *testing.T) {
	const payments, roundTripUs = 300, 30 * millisecond
	b := newSteadyBank(t, roundTripUs)
	for range payments {
		b.after(b.rng.between(0, 3*second), func() { b.pay(func() {}) })
	}
	if medianUs, _ := b.measure(payments); medianUs > 4*roundTripUs+5*millisecond {
		t.Errorf("the median latency is %d µs, want four round trips and a sync", medianUs)
	}
}

// On a fast network, a leader must keep only one entry in flight, even under load.
func TestBusyFastNetworkKeepsOneEntryInFlight(t *testing.T) {
	const payments = 300
	b := newSteadyBank(t, millisecond)
	for range payments {
		b.after(b.rng.between(0, 100*millisecond), func() { b.pay(func() {}) })
	}
	b.measure(payments)
	if slices.Contains(invariant.Reached(), pipelinedMark) {
		t.Error("a leader had several entries in flight, want one at a time on a fast network")
	}
}

// When a single caller sends one payment after another, a payment's FINISH should share a log entry
// with a later payment. Each payment then costs about one entry per participating shard. Random
// payments on three shards have 1.7 participants on average, so the limit is 1.9 entries.
func TestSequentialPaymentsNeedOneEntryPerParticipant(t *testing.T) {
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

// Some random runs must have a network so slow that leaders keep several entries in flight.
// Otherwise that code would never be tested with faults.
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
	t.Error("none of 40 seeds had several entries in flight, want at least one such seed")
}
