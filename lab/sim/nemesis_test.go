package sim

import "testing"

// The time limits of the liveness phase assume that no server crashes any more.
func TestHealCancelsACrashInTheNextCheckpoint(t *testing.T) {
	b := newSteadyBank(t, millisecond, smallFiles)
	s := b.follower(1)
	boot := s.boot
	s.dieInJob = true
	b.nemesis.heal()
	b.payUntil("two stored blocks", func() bool { return len(s.storedBlocks()) >= 2 })
	if s.boot != boot {
		t.Error("the server crashed after the faults had ended")
	}
}
