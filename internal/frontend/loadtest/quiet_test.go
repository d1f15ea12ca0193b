package loadtest

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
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
			waited := time.Since(began)
			require.NoError(t, err, "busy for %s after a pause of %s", test.busy, test.pause)
			require.Equal(t, test.wantCPU, cpu, "busy for %s after a pause of %s", test.busy, test.pause)
			require.Equal(t, test.wantWait, waited, "busy for %s after a pause of %s", test.busy, test.pause)
		})
	}
}
