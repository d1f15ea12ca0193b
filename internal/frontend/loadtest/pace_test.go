package loadtest

import (
	"context"
	"math"
	"testing"
	"time"
)

// TestRampEndsWithItsTime checks that the ramp-up delays no request after its end, even at three
// requests a second, as with --rate 3000 --batch 1000.
func TestRampEndsWithItsTime(t *testing.T) {
	const seeds = 1000
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // every request is then reported as late, without a wait
	var start time.Time
	var perSecond [4]float64
	for seed := range uint64(seeds) {
		p := pacer{due: make(chan time.Time), seed: seed, perSecond: 3, start: start, end: start.Add(4 * time.Second), ramp: 2 * time.Second}
		p.late = func(due time.Time) bool {
			perSecond[due.Sub(start)/time.Second] += 1.0 / seeds
			return true
		}
		p.run(ctx)
	}
	for second, want := range []float64{0.75, 2.25, 3, 3} {
		if got := perSecond[second]; math.Abs(got-want) > 0.25 {
			t.Errorf("second %d has %.2f requests on average, want %.2f", second, got, want)
		}
	}
}
