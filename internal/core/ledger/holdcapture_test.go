package ledger

import "testing"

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
		if r := m.transfer(capture); r.State != c.state || r.Reason != c.reason {
			t.Errorf("at %d ns: %s (%s), want %s (%s)", c.nowNs, r.State, r.Reason, c.state, c.reason)
		}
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
			end := Transfer{ID: testID(1), Debit: 1, Kind: kind}.Record()
			if r := m.transfer(end); r.Code != ResultDefer {
				t.Fatalf("while the capture is prepared, the end is %s, want it deferred", r.State)
			}

			m.finish(capture, false, ShardFact{Shard: 2, Fact: FactAborted})
			if r := m.transfer(end); r.State != Committed {
				t.Fatalf("after the capture is aborted, the end is %s, want committed", r.State)
			}
			wantAccount(t, m.State, 1, 10, 10, 0, 0)
		})
	}
}

// The second capture would take the same money, so it waits for the outcome of the first.
func TestCaptureWaitsForWhatAnotherHasReserved(t *testing.T) {
	m := open(1, 10)
	m.raiseToFacts()
	capture := m.holdTwo(t, 1, 11)
	if r := m.prepare(capture); r.State != Prepared {
		t.Fatalf("the first capture is %s, want prepared", r.State)
	}
	capture.SetID(testID(999))
	if r := m.prepare(capture); r.Code != ResultDefer {
		t.Errorf("the second capture is %s, want it deferred", r.State)
	}
}
