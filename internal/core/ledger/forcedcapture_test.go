package ledger

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// authorization is the id of the hold that these tests capture.
const authorization = 100

func (x transfer) forced() Record {
	return withTerms(x.record(), Terms{Force: true})
}

// clearing describes a forced capture from account 1, with a fee of 1.
type clearing struct {
	id          uint64
	to          shard.Account
	amount      uint64
	releaseRest bool
}

func (c clearing) operation() Operation {
	op := Operation{
		transfer{id: c.id, from: 1, to: c.to, amount: c.amount}.forced(),
		transfer{id: c.id, from: 1, to: shard.Fees, amount: 1}.forced(),
	}
	return op.WithHoldLink(HoldLink{Hold: testID(authorization), ReleaseRest: c.releaseRest}).WithText("dinner")
}

func authorize(payer shard.Account, amount uint64) Record {
	return Transfer{ID: testID(authorization), Debit: payer, Credit: 11, Amount: Units(amount), UserData: 100, Kind: KindHold}.Record()
}

// captureOfRow describes a capture from the hold that account 1 has placed in a row.
type captureOfRow struct {
	id, row uint64
	to      shard.Account
	amount  uint64
}

func (c captureOfRow) record() Record {
	return Transfer{ID: testID(c.id), Debit: 1, Credit: c.to, Amount: Units(c.amount), UserData: c.row + 1, Kind: KindCapture}.Record()
}

func forcingShard(id shard.ID) *machine {
	m := open(id, 10)
	m.raiseToCorrections()
	return m
}

// wallet is the expected state of account 1.
type wallet struct {
	balance int64
	held    uint64
}

// wantWallet checks account 1, and that its statement, a checkpoint and a replay agree with it.
func wantWallet(t *testing.T, s *State, want wallet) {
	t.Helper()
	for _, s := range []*State{s, viaCheckpoint(t, s), replayed(t, s, s.RowCount()).State()} {
		a, _ := s.Account(1)
		require.Equal(t, want.balance, a.Balance().Int64())
		require.Equal(t, Units(want.held), a.Held)
		statementOf(t, s, 1, 2)
	}
}

func TestForceSkipsOnlyFundsAndFreezes(t *testing.T) {
	m := withChart(t, ChartEntry{Kind: ChartLock, Day: 100})

	// Force needs LevelCorrections.
	payment := Operation{transfer{id: 1, from: 1, to: 2, amount: 25}.forced()}
	wantOutcome(t, m.send(payment), ResultNoEffect, None, ReasonBadFlags)
	m.raiseToCorrections()

	// Accounts 1 and 2 are frozen, and account 3 is emptied and closed.
	m.transfer(transfer{id: 20, from: 3, to: 4, amount: 10}.record())
	for a, state := range []AccountState{AccountNoDebits | AccountNoCredits, AccountNoDebits | AccountNoCredits, AccountClosed} {
		m.do(changeCommand(Settings{Account: shard.Account(a + 1), State: state}.Change()))
	}
	refund := func(id, amount uint64) Result {
		op := mustRefund(t, id, payment, amount)
		op.SetTerms(Terms{Force: true})
		return m.send(op)
	}

	// Force overrides the freezes and the lack of funds.
	wantState(t, "a transfer", m.send(payment), Committed, ReasonNone)
	wantState(t, "a hold", m.transfer(withTerms(authorize(1, 7), Terms{Force: true})), Committed, ReasonNone)
	wantState(t, "a refund", refund(2, 20), Committed, ReasonNone)

	// The following rules still apply.
	wantState(t, "a refund of too much", refund(3, 6), Aborted, ReasonRefundExceeded)
	wantState(t, "a closed account", m.transfer(transfer{id: 4, from: 1, to: 3, amount: 1}.forced()), Aborted, ReasonAccountClosed)
	wantState(t, "a missing account", m.transfer(transfer{id: 5, from: 1, to: shard.Exchange + 1, amount: 1}.forced()), Aborted, ReasonNoAccount)
	wantState(t, "another currency", m.transfer(inDollars(transfer{id: 6, from: 1, to: 2, amount: 1}.forced())), Aborted, ReasonBadCurrency)
	backdated := withTerms(transfer{id: 7, from: 1, to: 2, amount: 1}.record(), Terms{Day: 100, Force: true})
	wantState(t, "a closed period", m.transfer(backdated), Aborted, ReasonPeriodLocked)
	wantWallet(t, m.State, wallet{balance: 5, held: 7})
}

func TestForcedCaptureBooksTheSameWhateverItsHold(t *testing.T) {
	release := Transfer{ID: testID(authorization), Debit: 1, Kind: KindRelease}.Record()
	for name, c := range map[string]struct {
		before      []Record
		releaseRest bool
		held        uint64 // after the authorization has arrived, or arrived again
		stays       bool
	}{
		"larger":               {before: []Record{authorize(1, 10)}, held: 4, stays: true},
		"larger, final":        {before: []Record{authorize(1, 10)}, releaseRest: true},
		"smaller":              {before: []Record{authorize(1, 5)}},
		"declined":             {before: []Record{authorize(1, 11)}, releaseRest: true},
		"released":             {before: []Record{authorize(1, 5), release}, releaseRest: true},
		"late":                 {held: 2, stays: true},
		"late, final":          {releaseRest: true},
		"another payer's":      {before: []Record{authorize(3, 5)}, releaseRest: true, stays: true},
		"an unrelated payment": {before: []Record{transfer{id: authorization, from: 3, to: 4, amount: 1}.record()}, releaseRest: true},
	} {
		t.Run(name, func(t *testing.T) {
			for _, payee := range []shard.Account{2, 11} {
				m := forcingShard(1)
				op := clearing{id: 1, to: payee, amount: 6, releaseRest: c.releaseRest}.operation()
				for _, r := range c.before {
					m.transfer(r)
				}

				// The capture and its retry take 6 and a fee of 1, once.
				for range 2 {
					m.send(op)
					m.State = viaCheckpoint(t, m.State)
					m.decideBy(op, 2, FactCommitted)
				}

				// The authorization arrives afterwards.
				m.transfer(authorize(1, 2))
				wantWallet(t, m.State, wallet{balance: 3, held: c.held})
				h, ok := m.Hold(testID(authorization))
				require.Equal(t, c.stays, ok, "payee %d", payee)
				if ok {
					require.NotZero(t, h.Rest, "payee %d", payee)
				}
			}
		})
	}
}

func TestAbortedForcedCaptureLeavesItsHold(t *testing.T) {
	m := forcingShard(1)
	op := clearing{id: 1, to: 11, amount: 6, releaseRest: true}.operation()
	m.transfer(authorize(1, 10))
	m.send(op)
	m.decideBy(op, 2, FactAborted)
	wantWallet(t, m.State, wallet{balance: 10, held: 10})
}

func TestForcedCaptureLeavesWhatIsReserved(t *testing.T) {
	m := forcingShard(1)

	// A prepared capture reserves 7 of the hold, so a forced one lowers it only by 3.
	prepared := captureOfRow{id: 1, row: m.transfer(authorize(1, 10)).Row, to: 11, amount: 7}.record()
	m.prepare(prepared)
	m.wantCommitted(t, clearing{id: 2, to: 2, amount: 6}.operation())
	wantWallet(t, m.State, wallet{balance: 3, held: 7})

	// A final capture releases the rest only after the prepared one has ended.
	m.wantCommitted(t, clearing{id: 3, to: 2, amount: 1, releaseRest: true}.operation())
	m.wantReplayable(t)
	m.decideBy(Operation{prepared}, 2, FactAborted)
	m.at(2e9, Command{Kind: CmdTransfer, Records: m.DueHolds(2e9, 1)})
	wantWallet(t, m.State, wallet{balance: 1, held: 0})
}

func TestForcedCaptureIsUndoneByAuditsAndPastBalances(t *testing.T) {
	m := forcingShard(1)
	m.at(100, Command{Kind: CmdTransfer, Records: []Record{authorize(1, 10)}})
	m.at(200, Command{Kind: CmdTransfer, Records: clearing{id: 1, to: 2, amount: 6}.operation()})

	// Past balances, past totals and an audit all show the state before the capture.
	then := rewound(t, m.State, 1, 150)[0]
	require.Equal(t, int64(10), then.Balance().Int64())
	require.Equal(t, Units(10), then.Held)
	past := m.Count().Tally()
	m.Archive().Subtract(past, 150, RowRange{To: m.RowCount()}, 100)
	audit := m.Archive().Snapshot(Cut{Number: 1, Rows: 2}, m.Count())
	require.Equal(t, int64(100), past.Totals()[0].Customers.Int64())
	require.Equal(t, int64(100), audit.Totals[0].Customers.Int64())
}

func TestRestoreLowersTheHoldOfAForcedCapture(t *testing.T) {
	m := forcingShard(1)
	op := clearing{id: 1, to: 11, amount: 6}.operation()
	m.transfer(authorize(1, 10))

	// In one restore, the shard has lost the capture. In the other, it has only its vote.
	lost := replayed(t, m.State, m.RowCount(), Lost{Operation: op})
	m.send(op)
	prepared := replayed(t, m.State, m.RowCount())
	for p, endings := range map[*Replay][]Ending{lost: nil, prepared: {{ID: op.ID(), Commit: true}}} {
		require.NoError(t, p.End(1, endings))
		p.State().SetMarks(m.marks)
		wantWallet(t, p.State(), wallet{balance: 3, held: 4})
	}
}

func TestForcedCaptureFollowsItsHoldThroughASplit(t *testing.T) {
	w := newWorld(t)
	w.everywhere(RaiseLevel(LevelCorrections))
	w.do(1, Command{Kind: CmdTransfer, Records: []Record{authorize(9, 10)}})
	op := Operation{
		transfer{id: 1, from: 9, to: 11, amount: 6}.forced(),
		transfer{id: 1, from: 9, to: 1, amount: 1}.forced(),
	}.WithHoldLink(HoldLink{Hold: testID(authorization)})
	w.ask(1, op)

	// Account 9 moves to C3 while the capture is prepared.
	w.split(1)
	for _, id := range []shard.ID{1, 3} {
		commit := Finish{ID: op.ID(), Digest: op.Digest(), Commit: true, Facts: []ShardFact{{Shard: 2, Fact: FactCommitted}}}
		w.do(id, Command{Kind: CmdFinish, Finishes: []Finish{commit}})
		replayed(t, w.shard(id).State, w.shard(id).RowCount())
	}
	a, _ := w.shard(3).Account(9)
	require.Equal(t, int64(93), a.Balance().Int64())
	require.Equal(t, Units(4), a.Held)
}

func TestCommittedForcedCaptureJustifiesNoRefusal(t *testing.T) {
	m := forcingShard(1)
	op := clearing{id: 1, to: 11, amount: 6}.operation()
	m.transfer(authorize(1, 6))
	m.send(op)
	funds := m.FundsFor(Operation{transfer{id: 2, from: 1, to: 2, amount: 3}.record()}, 1)
	funds.Finish(op, Committed)
	require.False(t, funds.Short(), "the captured amount counts as both paid and held")
}

func TestMalformedForcedCapturesAreRefused(t *testing.T) {
	link, part := HoldLink{Hold: testID(authorization)}, transfer{id: 1, from: 1, to: 2, amount: 1}.forced()
	record := link.record(&part)
	for what, op := range map[string]Operation{
		"no force":               Operation{transfer{id: 1, from: 1, to: 2, amount: 1}.record()}.WithHoldLink(link),
		"no hold":                Operation{part}.WithHoldLink(HoldLink{}),
		"its own id":             Operation{part}.WithHoldLink(HoldLink{Hold: part.ID()}),
		"a company's hold":       Operation{transfer{id: 1, from: shard.Fees, to: 2, amount: 1}.forced()}.WithHoldLink(link),
		"two links":              Operation{part}.WithHoldLink(link).WithHoldLink(link),
		"too many parts":         slices.Repeat(Operation{part}, MaxParts).WithHoldLink(link),
		"a link alone":           {record},
		"a link with money":      Link(part, edit(record, func(t *Transfer) { t.Amount = Units(1) })),
		"a hold with a link":     Operation{withTerms(authorize(1, 1), Terms{Force: true})}.WithHoldLink(HoldLink{Hold: testID(7)}),
		"a capture by row":       {withTerms(captureOfRow{id: 1, row: 1, to: 2, amount: 1}.record(), Terms{Force: true})},
		"one forced part of two": Link(transfer{id: 1, from: 1, to: 2, amount: 1}.record(), part),
	} {
		require.NotEqual(t, ReasonNone, Check(op), "accepted: %s", what)
	}
}

func TestFrozenAccountPaysOnlyThePayeeOfItsHold(t *testing.T) {
	m := withChart(t)
	row := m.transfer(authorize(1, 10)).Row
	m.do(changeCommand(Settings{Account: 1, State: AccountNoDebits}.Change()))
	wantState(t, "before the upgrade", m.transfer(captureOfRow{id: 1, row: row, to: 2, amount: 1}.record()), Committed, ReasonNone)
	m.raiseToCorrections()
	wantState(t, "its retry", m.transfer(captureOfRow{id: 1, row: row, to: 2, amount: 1}.record()), Committed, ReasonNone)
	wantState(t, "another payee", m.transfer(captureOfRow{id: 2, row: row, to: 2, amount: 1}.record()), Aborted, ReasonNoDebits)
	wantState(t, "one on another shard", m.prepare(captureOfRow{id: 3, row: row, to: 12, amount: 1}.record()), Aborted, ReasonNoDebits)
	twoParts := Link(transfer{id: 4, from: 3, to: 11, amount: 1}.record(), captureOfRow{id: 4, row: row, to: 2, amount: 1}.record())
	wantState(t, "in a later part", m.send(twoParts), Aborted, ReasonNoDebits)
	wantState(t, "the hold's payee", m.prepare(captureOfRow{id: 5, row: row, to: 11, amount: 1}.record()), Prepared, ReasonNone)
	m.wantCommitted(t, clearing{id: 6, to: 2, amount: 1}.operation())
	wantWallet(t, m.State, wallet{balance: 7, held: 8})
}
