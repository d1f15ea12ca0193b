package session

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// idleWorld returns a world whose client has been idle for a minute.
func idleWorld(t *testing.T) *world {
	w := newWorld(t, Options{FailFast: true})
	w.connect(1, 2, 3, 4, 5, 6)
	w.e.Transfer(ledger.Operation{record(w.id("first"), 1, 11, 1)}, Generated)
	w.live(6000)
	w.out.Reset()
	return w
}

func TestIdleClusterDoesNotFailTheIDCheck(t *testing.T) {
	w := idleWorld(t)

	// The first transfer probes C2, while the second needs its answer for the id check.
	w.e.Transfer(ledger.Operation{record(w.id("a"), 1, 11, 1)}, Generated)
	w.e.Transfer(ledger.Operation{record(w.id("b"), 1, 2, 1)}, Chosen)
	w.live(100)

	require.NotContains(t, w.out.String(), "unavailable")
	require.Zero(t, w.e.InFlight())
	require.Empty(t, w.e.Outages())
}

// TestSlowProbeDoesNotStarveATransfer: the answer of C1 is older than vouchTicks when that of C2 arrives.
func TestSlowProbeDoesNotStarveATransfer(t *testing.T) {
	w := idleWorld(t)
	w.e.Transfer(ledger.Operation{record(w.id("a"), 1, 11, 1)}, Generated)
	w.flush()
	w.arrive(1, 4)
	w.answer(1)
	for range 2*vouchTicks - 10 {
		w.e.Tick()
		w.flush()
	}
	w.out.Reset()

	w.answer(4)
	w.flush()

	require.Equal(t, "-> 1 PREPARE a\n-> 4 PREPARE a\n", w.out.String())
}
