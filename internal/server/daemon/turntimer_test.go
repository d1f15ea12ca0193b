package daemon

import (
	"testing"
	"time"
)

func TestLongestTurnOfTwoMinutes(t *testing.T) {
	var timer turnTimer
	now := time.Unix(1e9, 0)
	timer.end(now)
	for i, step := range []struct{ waitMs, turnMs, wantMs int }{
		{0, 5, 5},
		{0, 800, 800},
		{0, 1, 800},
		{60_000, 30, 800},
		{59_500, 2, 30}, // reuses the slot of the longest one
		{600_000, 1, 1},
	} {
		now = now.Add(time.Duration(step.waitMs) * time.Millisecond)
		timer.begin(now)
		now = now.Add(time.Duration(step.turnMs) * time.Millisecond)
		timer.end(now)
		for scraper := range 2 {
			if got := timer.longest(now); got != time.Duration(step.wantMs)*time.Millisecond {
				t.Errorf("step %d, scraper %d: %s, want %d ms", i, scraper, got, step.wantMs)
			}
		}
	}
}
