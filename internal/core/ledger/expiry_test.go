package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// expiresNs is when the hold of newExpiring ends.
const expiresNs = 100e9

// holdUntil describes a hold for account 2 that expires at endNs.
type holdUntil struct {
	id    uint64
	payer shard.Account
	units uint64
	endNs int64
}

// transfer returns the request. A new hold's UserData is its expiry in seconds. In an increase or a
// capture, UserData instead names the hold: its row plus one.
func (h holdUntil) transfer() Transfer {
	return Transfer{ID: testID(h.id), Debit: h.payer, Credit: 2, Amount: Units(h.units), UserData: uint64(h.endNs / 1e9), Kind: KindHold}
}

// newExpiring returns a shard on which every account has a balance of 100. Accounts 1 and 3 each
// have a hold of 60 that expires at expiresNs. The ids of the holds are 1 and 3.
func newExpiring(level uint32) *machine {
	m := open(1, 100)
	m.do(changeCommand(RaiseLevel(level)))
	m.transfer(holdUntil{id: 1, payer: 1, units: 60, endNs: expiresNs}.transfer().Record())
	m.transfer(holdUntil{id: 3, payer: 3, units: 60, endNs: expiresNs}.transfer().Record())
	return m
}

func (m *machine) sendAt(timeNs int64, op ...Record) Result {
	m.at(timeNs)
	return m.send(Link(op...))
}

// From LevelSafeguards on, an operation ends its payer's expired holds and can use their money. The
// exception is the grace period after a restore (Marks.HoldsUntil), in which no hold expires.
func TestExpiredHoldAffectsNoOutcome(t *testing.T) {
	all := edit(transfer{id: 9, from: 1, to: 2, amount: 0}.record(), func(t *Transfer) { t.All = true })
	upTo := edit(holdUntil{id: 9, payer: 1, units: 100, endNs: 2 * expiresNs}.transfer().Record(), func(t *Transfer) { t.UpTo = true })
	for name, c := range map[string]struct {
		op        Operation
		whileHeld Reason // the outcome while the hold counts
	}{
		"a payment":          {Operation{transfer{id: 9, from: 1, to: 2, amount: 100}.record()}, ReasonInsufficientFunds},
		"to another cluster": {Operation{transfer{id: 9, from: 1, to: 11, amount: 100}.record()}, ReasonInsufficientFunds},
		"from two payers": {Operation{
			transfer{id: 9, from: 1, to: 2, amount: 100}.record(),
			transfer{id: 9, from: 3, to: 2, amount: 100}.record(),
		}, ReasonInsufficientFunds},
		"a hold": {Operation{holdUntil{id: 9, payer: 1, units: 100, endNs: 2 * expiresNs}.transfer().Record()}, ReasonInsufficientFunds},
		"all":    {Operation{all}, ReasonNone},
		"up to":  {Operation{upTo}, ReasonNone},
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
			require.Equal(t, ResultState, got.Code, "%s, %s", name, when)
			require.Equal(t, want, got.Reason, "%s, %s", name, when)
			require.Equal(t, s.ends, ended, "%s, %s", name, when)

			// Each operation that succeeds takes all that is available.
			if want == ReasonNone {
				require.Zero(t, a.Spendable(), "%s, %s", name, when)
			}
			s.m.wantReplayable(t)
		}
	}
}

func TestIncreaseGetsTheMoneyOfAnExpiredHold(t *testing.T) {
	m := newExpiring(Level)
	increase := holdUntil{id: 8, payer: 1, units: 40, endNs: 2 * expiresNs}.transfer()
	row := m.transfer(increase.Record()).Row
	increase.ID, increase.Kind, increase.UserData = testID(9), KindIncrease, row+1 // names the hold
	wantOutcome(t, m.sendAt(expiresNs, increase.Record()), ResultState, Committed, ReasonNone)
	h, _ := m.Hold(testID(8))
	require.Equal(t, Units(80), h.Rest)
	m.wantReplayable(t)
}

func TestExpiredHoldsDoNotCountTowardsTheLimit(t *testing.T) {
	m := openAtLevel(1, Level)
	for id := range uint64(MaxHolds) {
		m.transfer(holdUntil{id: 1 + id, payer: 1, units: 1, endNs: expiresNs}.transfer().Record())
	}
	oneMore := holdUntil{id: MaxHolds + 1, payer: 1, units: 1, endNs: 2 * expiresNs}.transfer().Record()
	wantOutcome(t, m.sendAt(expiresNs, oneMore), ResultState, Committed, ReasonNone)
	a, _ := m.Account(1)
	require.Equal(t, Units(1), a.Held)
}

func TestPaymentWaitsForTheCaptureOfAnExpiredHold(t *testing.T) {
	m := newExpiring(Level)
	h, _ := m.Hold(testID(1))
	capture := Transfer{ID: testID(8), Debit: 1, Credit: 11, Amount: Units(10), UserData: h.Row + 1, Kind: KindCapture}.Record()
	m.prepare(capture)
	payment := Operation{transfer{id: 9, from: 1, to: 2, amount: 90}.record()}
	wantOutcome(t, m.sendAt(expiresNs, payment...), ResultDefer, None, ReasonInsufficientFunds)
	m.decideBy(Operation{capture}, 2, FactCommitted)

	// Settled names account 1: the leader has asked about the transfers prepared on it, so the
	// payment is not deferred again.
	m.do(Command{Kind: CmdTransfer, Records: payment, Settled: 1})
	wantWallet(t, m.State, wallet{balance: 0, held: 0})
	m.wantReplayable(t)
}

func TestOnlyThePaymentHasAnActor(t *testing.T) {
	m := newExpiring(Level)
	payment := transfer{id: 9, from: 1, to: 2, amount: 100}.record()
	m.at(expiresNs, Command{Kind: CmdTransfer, Records: []Record{payment}, Actors: Actors{{Actor: viaWeb("ann")}}})
	wantActor(t, m.State, 9, viaWeb("ann"))

	// The payment has ended its payer's hold, as an expiry without an actor.
	end := m.HoldEnd(testID(1))
	got := m.ActorOf(end)
	require.Zero(t, got)
	require.Equal(t, KindExpire, end.Record.kind())
	_, open := m.Hold(testID(3))
	require.True(t, open, "another account's hold has ended")
	m.wantReplayable(t)
}
