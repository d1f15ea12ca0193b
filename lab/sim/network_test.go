package sim

import "testing"

// networkAlone returns a network without servers. Its run exceeds the fault model, so ordinary
// violations of progress are ignored.
func networkAlone(durationUs int64) *network {
	w := &world{report: &Report{Counts: Counts{}}, fired: map[Check]bool{}, plan: plan{beyond: true, durationUs: durationUs}}
	w.net = newNetwork(w)
	return w.net
}

// A message storm fails even a run in which progress is not promised.
func TestStormIsAFailure(t *testing.T) {
	n := networkAlone(60 * second)
	n.sendFrame(1, 2, make([]byte, 1<<20))
	if n.w.stopped || n.w.report.Violation != nil {
		t.Fatal("a single frame was reported as a message storm")
	}
	n.sentBytes = stormBytes
	n.sendFrame(1, 2, make([]byte, 1<<20))
	if !n.w.stopped || n.w.report.Violation == nil {
		t.Errorf("after a message storm: stopped = %v, violation = %v; want a stopped run with a violation", n.w.stopped, n.w.report.Violation)
	}
}

// The limit on sent bytes applies to each window of time, because over a long run the heartbeats
// alone add up to more than stormBytes. The liveness phase does not start a new window.
func TestStormLimitAppliesPerWindow(t *testing.T) {
	n := networkAlone(600 * second)
	for range 10 {
		n.sentBytes = stormBytes - 1
		n.w.now += stormUs
		n.sendFrame(1, 2, make([]byte, 1<<20))
	}
	if n.w.stopped || n.sentBytes != 1<<20 {
		t.Errorf("in a new window: stopped = %v, %d bytes counted; want the run to continue, with only the last frame (1 MiB) counted", n.w.stopped, n.sentBytes)
	}
	n.w.now, n.w.faultsStopped, n.sentBytes = n.w.now+stormUs, true, stormBytes
	n.sendFrame(1, 2, make([]byte, 1))
	if !n.w.stopped {
		t.Error("a message storm in the liveness phase did not stop the run")
	}
}

// The fault "linger" keeps some servers faulty in the liveness phase. It cuts their links or slows
// them down, but the report must not count those effects as the faults "reset" and "starve".
func TestLingeringIsNotCountedAsOtherFaults(t *testing.T) {
	struck := 0
	for seed := range uint64(8) {
		r := Run(Options{Seed: seed, DurationMs: 5_000, Faults: []string{string(faultLinger)}}, nil)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s: %s", seed, v.Check, v.Text)
		}
		struck += r.Counts["fault"][string(faultLinger)]
		for _, f := range []fault{faultReset, faultStarve} {
			if n := r.Counts["fault"][string(f)]; n > 0 {
				t.Errorf("seed %d: counted %d faults of kind %s, want 0", seed, n, f)
			}
		}
	}
	if struck == 0 {
		t.Error("no seed had a lingering server")
	}
}
