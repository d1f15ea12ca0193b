package session

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/txn"
)

// TestCallersThatWaitAreNotRefused runs closed loops against a server that is slow in several ways,
// each for less than the deadline.
func TestCallersThatWaitAreNotRefused(t *testing.T) {
	const callers, fast = 8, 4 * shedBatch
	for name, trouble := range map[string]func(s *slowServer){
		"stall":   func(s *slowServer) { s.takes = 0 },
		"trickle": func(s *slowServer) { s.takes = shedBatch / 4 },
		"busy":    func(s *slowServer) { s.busy = true },
	} {
		t.Run(name, func(t *testing.T) {
			s := newSlowServer(fast)
			sent := 0

			// The trouble lasts for 120 of every 500 ticks.
			for tick := range uint64(1500) {
				s.takes, s.busy = fast, false
				if tick%500 >= 100 && tick%500 < 220 {
					trouble(s)
				}
				if tick < 1200 && s.e.InFlight() < callers {
					s.submit(tick, shedBatch)
					sent += shedBatch
				}
				s.tick(tick)
			}

			// Everything commits, although some transfers waited long enough to be shed.
			require.Equal(t, sent, s.outcomes[txn.DecidedCommitted])
			require.Greater(t, s.slowest, s.e.o.BusyTicks)
		})
	}
}

// TestOverloadIsRefusedEarly runs open loops above the server's capacity. Transfers are refused
// before they are sent, and under a large excess the backlog stays far below that of the deadline.
func TestOverloadIsRefusedEarly(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates a long overload")
	}
	for _, test := range []struct {
		name    string
		perTick int // the server takes about 64
		busy    bool
		within  uint64 // ticks until the first refusal
		backlog int    // the most requests, one per tick, that may be open at the end
	}{
		{"four times the capacity", 256, false, 150, 100},
		{"a little over the capacity", 90, false, 1200, 400},
		{"a server that stays busy", 16, true, 125, 100},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newSlowServer(shedBatch)
			s.busy = test.busy
			const loadTicks = 1500
			for tick := range uint64(loadTicks) {
				s.submit(tick, test.perTick)
				s.tick(tick)
			}

			// Refusals begin in time, leave no outcome unknown, and keep the backlog small.
			require.NotZero(t, s.soonest)
			require.LessOrEqual(t, s.soonest, test.within)
			require.Zero(t, s.outcomes[txn.DecidedUnknown])
			require.LessOrEqual(t, s.e.InFlight(), test.backlog)

			// The overload ends with the load.
			for tick := range uint64(400) {
				s.tick(loadTicks + tick)
			}
			require.False(t, s.e.load.Overloaded(s.e.now), "still overloaded after the load has ended")
		})
	}
}
