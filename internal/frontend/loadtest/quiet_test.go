package loadtest

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAwaitQuiet(t *testing.T) {
	for _, test := range []struct{ busy, wantCPU, wantWait time.Duration }{
		{0, 0, quietInterval},
		{time.Second, 1100 * time.Millisecond, time.Second + quietInterval},
		{time.Hour, 33 * time.Second, quietBound},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			// The servers use one core while they are busy, and always a tenth of a core beside that.
			cpu, err := awaitQuiet(t.Context(), 3, func() (time.Duration, error) {
				return time.Minute + min(time.Since(began), test.busy) + time.Since(began)/10, nil
			})
			if waited := time.Since(began); err != nil || cpu != test.wantCPU || waited != test.wantWait {
				t.Errorf("busy for %s: %s of CPU time after %s, %v", test.busy, cpu, waited, err)
			}
		})
	}
}
