package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestCaptureIsRefusedOnceItsHoldIsDue captures from a hold that no entry has ended yet.
func TestCaptureIsRefusedOnceItsHoldIsDue(t *testing.T) {
	for _, c := range []struct {
		nowNs  int64
		state  TransferState
		reason Reason
	}{
		{99e9, Committed, ReasonNone},
		{100e9, Aborted, ReasonNoHold},
		{101e9, Aborted, ReasonNoHold},
	} {
		m := open(1, 10)
		m.raiseToFacts()
		capture := m.holdTwo(t, 1, 2)
		m.timeNs = c.nowNs
		m.bookNs = c.nowNs
		r := m.transfer(capture)
		require.Equal(t, c.state, r.State, "at %d ns", c.nowNs)
		require.Equal(t, c.reason, r.Reason, "at %d ns", c.nowNs)
	}
}

// TestEndOfAHoldWaitsForItsPreparedCapture checks that the money stays held while another shard
// may still commit the capture.
func TestEndOfAHoldWaitsForItsPreparedCapture(t *testing.T) {
	for name, kind := range map[string]Kind{"release": KindRelease, "expiry": KindExpire} {
		t.Run(name, func(t *testing.T) {
			m := open(1, 10)
			m.raiseToFacts()
			capture := m.holdTwo(t, 1, 11)
			m.prepare(capture)
			m.timeNs = 100e9
			m.bookNs = 100e9

			// While the capture is prepared, the end is deferred.
			end := Transfer{ID: testID(1), Debit: 1, Kind: kind}.Record()
			require.Equal(t, ResultDefer, m.transfer(end).Code)

			// After its abort, the hold ends and all money is available.
			m.finish(capture, false, ShardFact{Shard: 2, Fact: FactAborted})
			require.Equal(t, Committed, m.transfer(end).State)
			wantAccount(t, m.State, 1, amounts{balance: 10, spendable: 10})
		})
	}
}

// The second capture would take the same money, so it waits for the outcome of the first.
func TestCaptureWaitsForWhatAnotherHasReserved(t *testing.T) {
	m := open(1, 10)
	m.raiseToFacts()
	capture := m.holdTwo(t, 1, 11)
	require.Equal(t, Prepared, m.prepare(capture).State)
	capture.SetID(testID(999))
	require.Equal(t, ResultDefer, m.prepare(capture).Code)
}
