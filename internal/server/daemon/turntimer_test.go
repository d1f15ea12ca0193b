package daemon

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLongestTurnOfTwoMinutes(t *testing.T) {
	var timer turnTimer
	now := time.Unix(1e9, 0)
	timer.end(now)
	for i, step := range []struct{ waitMs, turnMs, wantMs int }{
		{turnMs: 5, wantMs: 5},
		{turnMs: 800, wantMs: 800},
		{turnMs: 1, wantMs: 800},
		{waitMs: 60_000, turnMs: 30, wantMs: 800},
		{waitMs: 59_500, turnMs: 2, wantMs: 30}, // reuses the slot of the longest one
		{waitMs: 600_000, turnMs: 1, wantMs: 1},
	} {
		now = now.Add(time.Duration(step.waitMs) * time.Millisecond)
		timer.begin(now)
		now = now.Add(time.Duration(step.turnMs) * time.Millisecond)
		timer.end(now)

		// Reading the metric does not reset it.
		for scraper := range 2 {
			require.Equal(t, time.Duration(step.wantMs)*time.Millisecond, timer.longest(now), "step %d, scraper %d", i, scraper)
		}
	}
}
