package daemon

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestJobsPauseOnlyDuringPayments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p jobPace

		// A scan rests after each jobBurst of work.
		pause := p.pauses(10)
		for _, step := range []struct{ work, rest time.Duration }{{jobBurst / 2, 0}, {jobBurst / 2, jobRest}, {jobBurst / 2, 0}} {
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

func TestWorkersRestTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p jobPace
		first := p.pauses(10)
		<-time.After(jobBurst)
		go first()

		// A worker that has only just started joins the rest of the first one.
		<-time.After(jobRest / 3)
		began := time.Now()
		p.pauses(10)()
		require.Equal(t, jobRest-jobRest/3, time.Since(began))
	})
}
