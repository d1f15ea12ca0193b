package daemon

import "time"

// turnSeconds is how long a turn is remembered. It is twice Prometheus's default scrape interval.
const turnSeconds = 120

// turnTimer finds the longest recent turn of the event loop. Reading it resets nothing, so any
// number of scrapers see the same value. Only the loop's goroutine uses it.
type turnTimer struct {
	origin  time.Time // start of the first turn
	began   time.Time // start of the current turn
	seconds [turnSeconds]longestTurn
}

// longestTurn is the longest turn that ended in one second since the origin.
type longestTurn struct {
	second int64
	took   time.Duration
}

// begin notes that the loop has stopped waiting.
func (t *turnTimer) begin(now time.Time) {
	if t.origin.IsZero() {
		t.origin = now
	}
	t.began = now
}

// end notes that the loop is ready for input again, and returns how long the turn took.
// The start of the server is not a turn.
func (t *turnTimer) end(now time.Time) time.Duration {
	if t.origin.IsZero() {
		return 0
	}
	second := t.second(now)
	slot := &t.seconds[second%turnSeconds]
	if slot.second != second {
		*slot = longestTurn{second: second}
	}
	took := now.Sub(t.began)
	slot.took = max(slot.took, took)
	return took
}

// longest returns the longest turn that ended in the last turnSeconds.
func (t *turnTimer) longest(now time.Time) (took time.Duration) {
	for _, slot := range &t.seconds {
		if t.second(now)-slot.second < turnSeconds {
			took = max(took, slot.took)
		}
	}
	return took
}

func (t *turnTimer) second(now time.Time) int64 { return int64(now.Sub(t.origin) / time.Second) }
