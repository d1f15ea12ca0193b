package ledger

import (
	"testing"

	"raftbank/internal/core/shard"
)

// expiresNs is when the hold of newExpiring ends.
const expiresNs = 100e9

// holdUntil returns a hold for account 2 that expires at endNs. A new hold's UserData is its expiry
// in seconds. In an increase or a capture, UserData instead names the hold: its row plus one.
func holdUntil(id uint64, payer shard.Account, units uint64, endNs int64) Transfer {
	return Transfer{ID: testID(id), Debit: payer, Credit: 2, Amount: Units(units), UserData: uint64(endNs / 1e9), Kind: KindHold}
}

// newExpiring returns a shard on which every account has a balance of 100. Accounts 1 and 3 each
// have a hold of 60 that expires at expiresNs. The ids of the holds are 1 and 3.
func newExpiring(level uint32) *machine {
	m := open(1, 100)
	m.do(changeCommand(RaiseLevel(level)))
	m.transfer(holdUntil(1, 1, 60, expiresNs).Record())
	m.transfer(holdUntil(3, 3, 60, expiresNs).Record())
	return m
}

func (m *machine) sendAt(timeNs int64, op ...Record) Result {
	m.at(timeNs)
	return m.send(Link(op...), 0)
}

// From LevelSafeguards on, an operation ends its payer's expired holds and can use their money. The
// exception is the grace period after a restore (Marks.HoldsUntil), in which no hold expires.
func TestExpiredHoldAffectsNoOutcome(t *testing.T) {
	all := edit(testRecord(9, 1, 2, 0), func(t *Transfer) { t.All = true })
	upTo := edit(holdUntil(9, 1, 100, 2*expiresNs).Record(), func(t *Transfer) { t.UpTo = true })
	for name, c := range map[string]struct {
		op        Operation
		whileHeld Reason // the outcome while the hold counts
	}{
		"a payment":          {Operation{testRecord(9, 1, 2, 100)}, ReasonInsufficientFunds},
		"to another cluster": {Operation{testRecord(9, 1, 11, 100)}, ReasonInsufficientFunds},
		"from two payers":    {Operation{testRecord(9, 1, 2, 100), testRecord(9, 3, 2, 100)}, ReasonInsufficientFunds},
		"a hold":             {Operation{holdUntil(9, 1, 100, 2*expiresNs).Record()}, ReasonInsufficientFunds},
		"all":                {Operation{all}, ReasonNone},
		"up to":              {Operation{upTo}, ReasonNone},
	} {
		inGrace := newExpiring(LevelSafeguards)
		inGrace.SetMarks(Marks{Level: LevelSafeguards, HoldsUntil: expiresNs/1e9 + 1})
		for when, s := range map[string]struct {
			m      *machine
			timeNs int64
			ends   bool
		}{
			"at the expiry":         {newExpiring(LevelSafeguards), expiresNs, true},
			"just before it":        {newExpiring(LevelSafeguards), expiresNs - 1, false},
			"below LevelSafeguards": {newExpiring(LevelControls), expiresNs, false},
			"after a restore":       {inGrace, expiresNs, false},
		} {
			got := s.m.sendAt(s.timeNs, c.op...)
			a, _ := s.m.Account(1)
			_, ended := s.m.EndedHold(testID(1))
			want := c.whileHeld
			if s.ends {
				want = ReasonNone
			}
			if got.Code != ResultState || got.Reason != want || ended != s.ends || want == ReasonNone && !a.Spendable().IsZero() {
				t.Errorf("%s, %s: %s %s, want %s; hold ended: %t; %s is left", name, when, got.Code, got.Reason, want, ended, a.Spendable())
			}
			s.m.wantReplayable(t)
		}
	}
}

func TestIncreaseGetsTheMoneyOfAnExpiredHold(t *testing.T) {
	m := newExpiring(Level)
	increase := holdUntil(8, 1, 40, 2*expiresNs)
	row := m.transfer(increase.Record()).Row
	increase.ID, increase.Kind, increase.UserData = testID(9), KindIncrease, row+1 // names the hold
	wantOutcome(t, m.sendAt(expiresNs, increase.Record()), ResultState, Committed, ReasonNone)
	if h, _ := m.Hold(testID(8)); h.Rest != Units(80) {
		t.Errorf("the hold has %s, want 80", h.Rest)
	}
	m.wantReplayable(t)
}

func TestExpiredHoldsDoNotCountTowardsTheLimit(t *testing.T) {
	m := openAtLevel(1, Level)
	for id := range uint64(MaxHolds) {
		m.transfer(holdUntil(1+id, 1, 1, expiresNs).Record())
	}
	wantOutcome(t, m.sendAt(expiresNs, holdUntil(MaxHolds+1, 1, 1, 2*expiresNs).Record()), ResultState, Committed, ReasonNone)
	if a, _ := m.Account(1); a.Held != Units(1) {
		t.Errorf("%s is held, want 1", a.Held)
	}
}

func TestPaymentWaitsForTheCaptureOfAnExpiredHold(t *testing.T) {
	m := newExpiring(Level)
	h, _ := m.Hold(testID(1))
	capture := Transfer{ID: testID(8), Debit: 1, Credit: 11, Amount: Units(10), UserData: h.Row + 1, Kind: KindCapture}.Record()
	m.prepare(capture)
	payment := Operation{testRecord(9, 1, 2, 90)}
	wantOutcome(t, m.sendAt(expiresNs, payment...), ResultDefer, None, ReasonInsufficientFunds)
	m.decideBy(Operation{capture}, 2, FactCommitted)
	// Settled names account 1: the leader has asked about the transfers prepared on it, so the
	// payment is not deferred again.
	m.do(Command{Kind: CmdTransfer, Records: payment, Settled: 1})
	wantWallet(t, m.State, 0, 0)
	m.wantReplayable(t)
}

func TestOnlyThePaymentHasAnActor(t *testing.T) {
	m := newExpiring(Level)
	m.at(expiresNs, Command{Kind: CmdTransfer, Records: []Record{testRecord(9, 1, 2, 100)}, Actors: Actors{{Actor: viaWeb("ann")}}})
	wantActor(t, m.State, 9, viaWeb("ann"))
	end := m.HoldEnd(testID(1))
	if got := m.ActorOf(end); got != (Actor{}) || end.Record.kind() != KindExpire {
		t.Errorf("the hold was ended by %q, with the kind %d; want no actor and KindExpire", got, end.Record.kind())
	}
	if _, open := m.Hold(testID(3)); !open {
		t.Error("another account's hold has ended")
	}
	m.wantReplayable(t)
}
