package sim

import "testing"

// Healing must cancel a crash that is planned for a server's next checkpoint, because the time
// limits of the liveness phase assume that no server crashes any more.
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
