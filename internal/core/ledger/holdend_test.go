package ledger

import (
	"bytes"
	"math"
	"testing"

	"raftbank/internal/core/shard"
)

func (m *machine) raiseToFacts() {
	m.do(Command{Kind: CmdChange, Changes: []Change{RaiseLevel(LevelFacts)}})
}

// holdTwo places a hold of 2 on account 1 that expires at second 100, and returns its capture in full.
func (m *machine) holdTwo(t *testing.T, id uint64, payee shard.Account) (capture Record) {
	t.Helper()
	r := m.transfer(Transfer{ID: testID(id), Debit: 1, Credit: payee, Amount: Units(2), UserData: 100, Kind: KindHold}.Record())
	if r.State != Committed {
		t.Fatalf("hold %d: %+v, want committed", id, r)
	}
	return Transfer{ID: testID(id + 1<<32), Debit: 1, Credit: payee, Amount: Units(2), UserData: r.Row + 1, Kind: KindCapture}.Record()
}

func (m *machine) wantReplayable(t *testing.T) {
	t.Helper()
	if !bytes.Equal(slotsOf(replayed(t, m.State, m.RowCount()).State()), slotsOf(m.State)) {
		t.Error("replaying the history gives other accounts or holds")
	}
}

func TestCapturedHoldsFreeTheirSlots(t *testing.T) {
	m := open(1, 1<<40)
	m.raiseToFacts()
	for id := uint64(1); id <= MaxHolds+1; id++ {
		capture := m.holdTwo(t, id, 2)
		first, retry := m.transfer(capture), m.transfer(capture)
		if first.State != Committed || retry.State != Committed || retry.Row != first.Row {
			t.Fatalf("capture %d: %+v, then %+v", id, first, retry)
		}
	}
	if h, ok := m.EndedHold(testID(1)); !ok || !h.Rest.IsZero() || h.End != 100 {
		t.Errorf("the first hold: %+v, ended: %v", h, ok)
	}
	if r := m.transfer(Transfer{ID: testID(1), Debit: 1, Kind: KindRelease}.Record()); r.State != Committed {
		t.Errorf("a release after the capture: %+v", r)
	}
	m.wantReplayable(t)
}

func TestHoldEndsWhenItsLastCaptureCommits(t *testing.T) {
	for _, commit := range []bool{false, true} {
		m := open(1, 10)
		m.raiseToFacts()
		capture := m.holdTwo(t, 1, 11)
		m.prepare(capture)
		if _, active := m.Hold(testID(1)); !active {
			t.Fatal("the hold has ended while its capture is prepared")
		}
		fact := map[bool]Fact{false: FactAborted, true: FactYes}[commit]
		if r := m.finish(capture, commit, ShardFact{Shard: 2, Fact: fact}); (r.State == Committed) != commit {
			t.Fatalf("finish: %+v, want committed=%t", r, commit)
		}
		if _, active := m.Hold(testID(1)); active == commit {
			t.Errorf("capture committed: %v, hold active: %v", commit, active)
		}
		m.wantReplayable(t)
	}
}

func TestEmptyHoldsAreReleasedAfterTheUpgrade(t *testing.T) {
	m := open(1, 10)
	m.transfer(m.holdTwo(t, 1, 2))
	m.holdTwo(t, 2, 2)
	if _, active := m.Hold(testID(1)); !active || len(m.DueHolds(0, 9)) > 0 {
		t.Fatal("an empty hold ends below LevelFacts, where servers of 0.2.0 keep it")
	}
	m.raiseToFacts()
	for _, s := range []*State{m.State, viaCheckpoint(t, m.State)} {
		if due := s.DueHolds(0, 9); len(due) != 1 || due[0].ID() != testID(1) {
			t.Fatalf("due: %v, want the empty hold", due)
		}
	}
	m.transfer(m.DueHolds(0, 9)[0])
	if left := m.HoldsOf(1, math.MaxUint64, 9); len(left) != 1 || left[0].ID != testID(2) {
		t.Errorf("active: %+v, want the hold that was not captured", left)
	}
	m.wantReplayable(t)
}

func TestExtendHold(t *testing.T) {
	m := open(1, 10)
	m.raiseToFacts()
	m.holdTwo(t, 1, 2)
	for i, step := range []struct {
		now    int64
		payer  shard.Account
		kind   Kind
		to     uint64
		reason Reason
		end    int64
	}{
		{50, 2, KindExtend, 200, ReasonNoHold, 100},
		{50, 1, KindExtend, 200, ReasonNone, 200},
		{60, 1, KindExtend, 150, ReasonNone, 200},
		{199, 1, KindExpire, 0, ReasonNone, 200},
		{199, 1, KindExtend, 300, ReasonNone, 300},
		{300, 1, KindExtend, 400, ReasonNoHold, 300},
	} {
		m.timeNs, m.bookNs = step.now*1e9, step.now*1e9
		r := m.transfer(Transfer{ID: testID(1), Debit: step.payer, UserData: step.to, Kind: step.kind}.Record())
		if h, _ := m.Hold(testID(1)); r.Reason != step.reason || h.End != step.end || len(m.DueHolds((step.end-1)*1e9, 1)) > 0 {
			t.Fatalf("step %d: %+v, hold %+v", i, r, h)
		}
		m.State = viaCheckpoint(t, m.State)
		m.wantReplayable(t)
	}
	m.transfer(m.DueHolds(m.timeNs, 1)[0])
	for _, s := range []*State{m.State, replayed(t, m.State, m.RowCount()).State()} {
		if h, ok := s.EndedHold(testID(1)); !ok || h.End != 300 {
			t.Errorf("after the expiry: %+v, want the extended time", h)
		}
	}
	if lines, _, err := m.Statement(1, 0, nil, 9); err != nil || len(lines) != 3 {
		t.Errorf("the statement has %d lines, want the opening, the hold and its end: %v", len(lines), err)
	}
}
