package ledger

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func (m *machine) raiseToFacts() {
	m.do(Command{Kind: CmdChange, Changes: []Change{RaiseLevel(LevelFacts)}})
}

// holdTwo places a hold of 2 on account 1 that expires at second 100, and returns its capture in full.
func (m *machine) holdTwo(t *testing.T, id uint64, payee shard.Account) (capture Record) {
	t.Helper()
	r := m.transfer(Transfer{ID: testID(id), Debit: 1, Credit: payee, Amount: Units(2), UserData: 100, Kind: KindHold}.Record())
	require.Equal(t, Committed, r.State, "hold %d", id)
	return Transfer{ID: testID(id + 1<<32), Debit: 1, Credit: payee, Amount: Units(2), UserData: r.Row + 1, Kind: KindCapture}.Record()
}

func (m *machine) wantReplayable(t *testing.T) {
	t.Helper()
	require.Equal(t, slotsOf(m.State), slotsOf(replayed(t, m.State, m.RowCount()).State()), "replaying the history gives other accounts or holds")
}

func TestCapturedHoldsFreeTheirSlots(t *testing.T) {
	m := open(1, 1<<40)
	m.raiseToFacts()

	// More holds than the limit can be placed, if each is captured in full.
	for id := uint64(1); id <= MaxHolds+1; id++ {
		capture := m.holdTwo(t, id, 2)
		first, retry := m.transfer(capture), m.transfer(capture)
		require.Equal(t, Committed, first.State, "capture %d", id)
		require.Equal(t, Committed, retry.State, "capture %d", id)
		require.Equal(t, first.Row, retry.Row, "capture %d", id)
	}

	// A captured hold has ended, and a late release still succeeds.
	h, ok := m.EndedHold(testID(1))
	require.True(t, ok)
	require.Zero(t, h.Rest)
	require.Equal(t, int64(100), h.End)
	r := m.transfer(Transfer{ID: testID(1), Debit: 1, Kind: KindRelease}.Record())
	require.Equal(t, Committed, r.State, "a release after the capture")
	m.wantReplayable(t)
}

func TestHoldEndsWhenItsLastCaptureCommits(t *testing.T) {
	for _, commit := range []bool{false, true} {
		m := open(1, 10)
		m.raiseToFacts()
		capture := m.holdTwo(t, 1, 11)
		m.prepare(capture)
		_, active := m.Hold(testID(1))
		require.True(t, active, "the hold has ended while its capture is prepared")

		// A commit ends the hold, but an abort does not.
		fact := map[bool]Fact{false: FactAborted, true: FactYes}[commit]
		require.Equal(t, commit, m.finish(capture, commit, ShardFact{Shard: 2, Fact: fact}).State == Committed, "commit %t", commit)
		_, active = m.Hold(testID(1))
		require.Equal(t, !commit, active, "commit %t", commit)
		m.wantReplayable(t)
	}
}

func TestEmptyHoldsAreReleasedAfterTheUpgrade(t *testing.T) {
	m := open(1, 10)
	m.transfer(m.holdTwo(t, 1, 2))
	m.holdTwo(t, 2, 2)

	// Below LevelFacts, the captured hold stays, as it does on servers of 0.2.0.
	_, active := m.Hold(testID(1))
	require.True(t, active)
	require.Empty(t, m.DueHolds(0, 9))

	// After the upgrade, it is due at once.
	m.raiseToFacts()
	for _, s := range []*State{m.State, viaCheckpoint(t, m.State)} {
		due := s.DueHolds(0, 9)
		require.Len(t, due, 1)
		require.Equal(t, testID(1), due[0].ID())
	}

	// Only the hold that was not captured remains.
	m.transfer(m.DueHolds(0, 9)[0])
	left := m.HoldsOf(1, math.MaxUint64, 9)
	require.Len(t, left, 1)
	require.Equal(t, testID(2), left[0].ID)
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
		{now: 50, payer: 2, kind: KindExtend, to: 200, reason: ReasonNoHold, end: 100}, // not its payer
		{now: 50, payer: 1, kind: KindExtend, to: 200, end: 200},
		{now: 60, payer: 1, kind: KindExtend, to: 150, end: 200}, // never shortens it
		{now: 199, payer: 1, kind: KindExpire, end: 200},         // too early
		{now: 199, payer: 1, kind: KindExtend, to: 300, end: 300},
		{now: 300, payer: 1, kind: KindExtend, to: 400, reason: ReasonNoHold, end: 300}, // too late
	} {
		m.timeNs, m.bookNs = step.now*1e9, step.now*1e9
		r := m.transfer(Transfer{ID: testID(1), Debit: step.payer, UserData: step.to, Kind: step.kind}.Record())
		h, _ := m.Hold(testID(1))
		require.Equal(t, step.reason, r.Reason, "step %d", i)
		require.Equal(t, step.end, h.End, "step %d", i)
		require.Empty(t, m.DueHolds((step.end-1)*1e9, 1), "step %d", i)
		m.State = viaCheckpoint(t, m.State)
		m.wantReplayable(t)
	}

	// The expired hold keeps its extended time.
	m.transfer(m.DueHolds(m.timeNs, 1)[0])
	for _, s := range []*State{m.State, replayed(t, m.State, m.RowCount()).State()} {
		h, ok := s.EndedHold(testID(1))
		require.True(t, ok)
		require.Equal(t, int64(300), h.End)
	}

	// The statement has only the opening, the hold and its end.
	lines, _, err := m.Statement(1, 0, nil, 9)
	require.NoError(t, err)
	require.Len(t, lines, 3)
}
