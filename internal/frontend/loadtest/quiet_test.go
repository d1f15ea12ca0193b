package loadtest

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAwaitQuiet(t *testing.T) {
	for _, test := range []struct{ pause, busy, wantCPU, wantWait time.Duration }{
		{0, 0, 0, quietTime},
		{0, time.Second, 1100 * time.Millisecond, time.Second + quietTime},
		{time.Second, time.Second, 1200 * time.Millisecond, 2*time.Second + quietTime},
		{0, time.Hour, 33 * time.Second, quietBound},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			// The servers use one core while they are busy, and always a tenth of a core beside that.
			cpu, err := awaitQuiet(t.Context(), 3, func() (time.Duration, error) {
				working := max(time.Since(began)-test.pause, 0)
				return time.Minute + min(working, test.busy) + time.Since(began)/10, nil
			})
			if waited := time.Since(began); err != nil || cpu != test.wantCPU || waited != test.wantWait {
				t.Errorf("busy for %s after a pause of %s: %s of CPU time after %s, %v; want %s after %s", test.busy, test.pause, cpu, waited, err, test.wantCPU, test.wantWait)
			}
		})
	}
}
