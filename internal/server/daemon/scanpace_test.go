package daemon

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestScansPauseOnlyDuringPayments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p scanPace

		// A scan rests after each scanBurst of work.
		pause := p.pauses(10)
		for _, step := range []struct{ work, rest time.Duration }{{scanBurst / 2, 0}, {scanBurst / 2, scanRest}, {scanBurst / 2, 0}} {
			<-time.After(step.work)
			began := time.Now()
			pause()
			require.Equal(t, step.rest, time.Since(began))
		}

		// Scans stop resting when there has been no payment for quietAfter.
		require.NotNil(t, p.pauses(10), "a scan shortly after a payment does not rest")
		<-time.After(quietAfter)
		require.Nil(t, p.pauses(10), "a scan of an idle server rests")
		require.NotNil(t, p.pauses(11), "a scan after a new payment does not rest")
	})
}
