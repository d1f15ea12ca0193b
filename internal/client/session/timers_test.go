package session

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Timers with consecutive ids and the same deadline share one entry. They must not fire early, or
// end the calls with neighbouring ids.
func TestTimersThatShareAnEntryFireInOrder(t *testing.T) {
	e := New(Options{Topology: smallBank()})
	var ids []OpID
	for range 5 { // calls to a server that is not connected: only their timer can end them
		ids = append(ids, e.Call(Call{Server: 1, Ticks: 100}))
	}

	// The three calls in the middle get an earlier timer.
	for _, id := range ids[1:4] {
		e.arm(3, timerOp, uint64(id))
	}
	require.Len(t, e.timers[e.now+3], 1)

	// Exactly those end, after three ticks.
	for range 3 {
		require.Empty(t, e.Flush().Dones)
		e.Tick()
	}
	dones := e.Flush().Dones
	require.Len(t, dones, 3)
	for i := range dones {
		require.Equal(t, ids[i+1], dones[i].Op, "number %d", i)
	}
}
