package ledger

import (
	"slices"
	"testing"

	"raftbank/internal/core/shard"
)

// authorization is the id of the hold that these tests capture.
const authorization = 100

func forcedRecord(id uint64, from, to shard.Account, amount uint64) Record {
	return withTerms(testRecord(id, from, to, amount), Terms{Force: true})
}

// clearing returns a forced capture from account 1, with a fee of 1.
func clearing(id uint64, to shard.Account, amount uint64, releaseRest bool) Operation {
	op := Operation{forcedRecord(id, 1, to, amount), forcedRecord(id, 1, shard.Fees, 1)}
	return op.WithHoldLink(HoldLink{Hold: testID(authorization), ReleaseRest: releaseRest}).WithText("dinner")
}

func authorize(payer shard.Account, amount uint64) Record {
	return Transfer{ID: testID(authorization), Debit: payer, Credit: 11, Amount: Units(amount), UserData: 100, Kind: KindHold}.Record()
}

func captureOfRow(id, row uint64, to shard.Account, amount uint64) Record {
	return Transfer{ID: testID(id), Debit: 1, Credit: to, Amount: Units(amount), UserData: row + 1, Kind: KindCapture}.Record()
}

func forcingShard(id shard.ID) *machine {
	m := open(id, 10)
	m.raiseToCorrections()
	return m
}

// wantWallet checks account 1, and that its statement, a checkpoint and a replay agree with it.
func wantWallet(t *testing.T, s *State, balance int64, held uint64) {
	t.Helper()
	for _, s := range []*State{s, viaCheckpoint(t, s), replayed(t, s, s.RowCount()).State()} {
		if a, _ := s.Account(1); a.Balance().Int64() != balance || a.Held != Units(held) {
			t.Fatalf("balance %s with %s held, want %d with %d", a.Balance(), a.Held, balance, held)
		}
		statementOf(t, s, 1, 2)
	}
}

func TestForceSkipsOnlyFundsAndFreezes(t *testing.T) {
	m := withChart(t, ChartEntry{Kind: ChartLock, Day: 100})
	payment := Operation{forcedRecord(1, 1, 2, 25)}
	wantOutcome(t, m.send(payment, 0), ResultNoEffect, None, ReasonBadFlags)
	m.raiseToCorrections()
	m.transfer(testRecord(20, 3, 4, 10))
	for a, state := range []AccountState{AccountNoDebits | AccountNoCredits, AccountNoDebits | AccountNoCredits, AccountClosed} {
		m.do(changeCommand(Settings{Account: shard.Account(a + 1), State: state}.Change()))
	}
	refund := func(id, amount uint64) Result {
		op := mustRefund(t, id, payment, amount)
		op.SetTerms(Terms{Force: true})
		return m.send(op, 0)
	}
	wantState(t, "a transfer", m.send(payment, 0), Committed, ReasonNone)
	wantState(t, "a hold", m.transfer(withTerms(authorize(1, 7), Terms{Force: true})), Committed, ReasonNone)
	wantState(t, "a refund", refund(2, 20), Committed, ReasonNone)
	wantState(t, "a refund of too much", refund(3, 6), Aborted, ReasonRefundExceeded)
	wantState(t, "a closed account", m.transfer(forcedRecord(4, 1, 3, 1)), Aborted, ReasonAccountClosed)
	wantState(t, "a missing account", m.transfer(forcedRecord(5, 1, shard.Exchange+1, 1)), Aborted, ReasonNoAccount)
	wantState(t, "another currency", m.transfer(inDollars(forcedRecord(6, 1, 2, 1))), Aborted, ReasonBadCurrency)
	wantState(t, "a closed period", m.transfer(withTerms(testRecord(7, 1, 2, 1), Terms{Day: 100, Force: true})), Aborted, ReasonPeriodLocked)
	wantWallet(t, m.State, 5, 7)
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
		"an unrelated payment": {before: []Record{testRecord(authorization, 3, 4, 1)}, releaseRest: true},
	} {
		t.Run(name, func(t *testing.T) {
			for _, payee := range []shard.Account{2, 11} {
				m, op := forcingShard(1), clearing(1, payee, 6, c.releaseRest)
				for _, r := range c.before {
					m.transfer(r)
				}
				for range 2 {
					m.send(op, 0)
					m.State = viaCheckpoint(t, m.State)
					m.decideBy(op, 2, FactCommitted)
				}
				m.transfer(authorize(1, 2))
				wantWallet(t, m.State, 3, c.held)
				if h, ok := m.Hold(testID(authorization)); ok != c.stays || ok && h.Rest.IsZero() {
					t.Errorf("payee %d: the hold is %+v", payee, h)
				}
			}
		})
	}
}

func TestAbortedForcedCaptureLeavesItsHold(t *testing.T) {
	m, op := forcingShard(1), clearing(1, 11, 6, true)
	m.transfer(authorize(1, 10))
	m.send(op, 0)
	m.decideBy(op, 2, FactAborted)
	wantWallet(t, m.State, 10, 10)
}

func TestForcedCaptureLeavesWhatIsReserved(t *testing.T) {
	m := forcingShard(1)
	prepared := captureOfRow(1, m.transfer(authorize(1, 10)).Row, 11, 7)
	m.prepare(prepared)
	m.wantCommitted(t, clearing(2, 2, 6, false))
	wantWallet(t, m.State, 3, 7)
	m.wantCommitted(t, clearing(3, 2, 1, true))
	m.wantReplayable(t)
	m.decideBy(Operation{prepared}, 2, FactAborted)
	m.at(2e9, Command{Kind: CmdTransfer, Records: m.DueHolds(2e9, 1)})
	wantWallet(t, m.State, 1, 0)
}

func TestForcedCaptureIsUndoneByAuditsAndPastBalances(t *testing.T) {
	m := forcingShard(1)
	m.at(100, Command{Kind: CmdTransfer, Records: []Record{authorize(1, 10)}})
	m.at(200, Command{Kind: CmdTransfer, Records: clearing(1, 2, 6, false)})
	if then := rewound(t, m.State, 1, 150)[0]; then.Balance().Int64() != 10 || then.Held != Units(10) {
		t.Errorf("before the capture: %+v", then)
	}
	past := m.Count().Tally()
	m.Archive().Subtract(past, 150, RowRange{To: m.RowCount()}, 100)
	audit := m.Archive().Snapshot(Cut{Number: 1, Rows: 2}, m.Count())
	if past.Totals()[0].Customers.Int64() != 100 || audit.Totals[0].Customers.Int64() != 100 {
		t.Errorf("totals before the capture: %v and %v", past.Totals(), audit.Totals)
	}
}

func TestRestoreLowersTheHoldOfAForcedCapture(t *testing.T) {
	m, op := forcingShard(1), clearing(1, 11, 6, false)
	m.transfer(authorize(1, 10))
	lost := replayed(t, m.State, m.RowCount(), Lost{Operation: op})
	m.send(op, 0)
	prepared := replayed(t, m.State, m.RowCount())
	for p, endings := range map[*Replay][]Ending{lost: nil, prepared: {{ID: op.ID(), Commit: true}}} {
		if err := p.End(1, endings); err != nil {
			t.Fatal(err)
		}
		p.State().SetMarks(m.marks)
		wantWallet(t, p.State(), 3, 4)
	}
}

func TestForcedCaptureFollowsItsHoldThroughASplit(t *testing.T) {
	w := newWorld(t)
	w.everywhere(RaiseLevel(LevelCorrections))
	w.do(1, Command{Kind: CmdTransfer, Records: []Record{authorize(9, 10)}})
	op := Operation{forcedRecord(1, 9, 11, 6), forcedRecord(1, 9, 1, 1)}.WithHoldLink(HoldLink{Hold: testID(authorization)})
	w.ask(1, op)
	w.split(1)
	for _, id := range []shard.ID{1, 3} {
		commit := Finish{ID: op.ID(), Digest: op.Digest(), Commit: true, Facts: []ShardFact{{Shard: 2, Fact: FactCommitted}}}
		w.do(id, Command{Kind: CmdFinish, Finishes: []Finish{commit}})
		replayed(t, w.shard(id).State, w.shard(id).RowCount())
	}
	if a, _ := w.shard(3).Account(9); a.Balance().Int64() != 93 || a.Held != Units(4) {
		t.Errorf("the payer on the new shard: %+v", a)
	}
}

func TestCommittedForcedCaptureJustifiesNoRefusal(t *testing.T) {
	m, op := forcingShard(1), clearing(1, 11, 6, false)
	m.transfer(authorize(1, 6))
	m.send(op, 0)
	funds := m.FundsFor(Operation{testRecord(2, 1, 2, 3)}, 1)
	funds.Finish(op, Committed)
	if funds.Short() {
		t.Error("the captured amount counts as both paid and held")
	}
}

func TestMalformedForcedCapturesAreRefused(t *testing.T) {
	link, part := HoldLink{Hold: testID(authorization)}, forcedRecord(1, 1, 2, 1)
	record := link.record(&part)
	for what, op := range map[string]Operation{
		"no force":               Operation{testRecord(1, 1, 2, 1)}.WithHoldLink(link),
		"no hold":                Operation{part}.WithHoldLink(HoldLink{}),
		"its own id":             Operation{part}.WithHoldLink(HoldLink{Hold: part.ID()}),
		"a company's hold":       Operation{forcedRecord(1, shard.Fees, 2, 1)}.WithHoldLink(link),
		"two links":              Operation{part}.WithHoldLink(link).WithHoldLink(link),
		"too many parts":         slices.Repeat(Operation{part}, MaxParts).WithHoldLink(link),
		"a link alone":           {record},
		"a link with money":      Link(part, edit(record, func(t *Transfer) { t.Amount = Units(1) })),
		"a hold with a link":     Operation{withTerms(authorize(1, 1), Terms{Force: true})}.WithHoldLink(HoldLink{Hold: testID(7)}),
		"a capture by row":       {withTerms(captureOfRow(1, 1, 2, 1), Terms{Force: true})},
		"one forced part of two": Link(testRecord(1, 1, 2, 1), part),
	} {
		if Check(op) == ReasonNone {
			t.Errorf("%s: accepted, want a refusal", what)
		}
	}
}

func TestFrozenAccountPaysOnlyThePayeeOfItsHold(t *testing.T) {
	m := withChart(t)
	row := m.transfer(authorize(1, 10)).Row
	m.do(changeCommand(Settings{Account: 1, State: AccountNoDebits}.Change()))
	wantState(t, "before the upgrade", m.transfer(captureOfRow(1, row, 2, 1)), Committed, ReasonNone)
	m.raiseToCorrections()
	wantState(t, "its retry", m.transfer(captureOfRow(1, row, 2, 1)), Committed, ReasonNone)
	wantState(t, "another payee", m.transfer(captureOfRow(2, row, 2, 1)), Aborted, ReasonNoDebits)
	wantState(t, "one on another shard", m.prepare(captureOfRow(3, row, 12, 1)), Aborted, ReasonNoDebits)
	wantState(t, "in a later part", m.send(Link(testRecord(4, 3, 11, 1), captureOfRow(4, row, 2, 1)), 0), Aborted, ReasonNoDebits)
	wantState(t, "the hold's payee", m.prepare(captureOfRow(5, row, 11, 1)), Prepared, ReasonNone)
	m.wantCommitted(t, clearing(6, 2, 1, false))
	wantWallet(t, m.State, 7, 8)
}
