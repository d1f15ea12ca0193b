package ledger

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftbank/internal/core/shard"
)

// upgraded returns a shard at LevelFacts whose accounts have 1000 each.
func upgraded(id shard.ID) *machine {
	m := open(id, 1000)
	m.raiseToFacts()
	return m
}

func mustRefund(t failer, id uint64, payment Operation, units ...uint64) Operation {
	t.Helper()
	amounts := make([]Amount, len(units))
	for i, n := range units {
		amounts[i] = Units(n)
	}
	op, reason := NewRefund(testID(id), payment, amounts)
	if reason != ReasonNone {
		t.Fatalf("refund %d of %v: %s", id, units, reason)
	}
	return op
}

// send posts an operation, or votes on it if it has other participants.
func (m *machine) send(op Operation, settled shard.Account) Result {
	if route, _ := m.Route(op); route.Cross() {
		return m.do(Command{Kind: CmdPrepare, Settled: settled, Records: op, Digests: []Digest{op.Digest()}})
	}
	return m.do(Command{Kind: CmdTransfer, Settled: settled, Records: op})
}

// decideBy finishes a prepared operation with a fact of one other participant.
func (m *machine) decideBy(op Operation, other shard.ID, fact Fact) {
	m.do(Command{Kind: CmdFinish, Finishes: []Finish{{
		ID: op.ID(), Digest: op.Digest(), Commit: fact == FactCommitted, Reason: ReasonTimedOut, Facts: []ShardFact{{Shard: other, Fact: fact}},
	}}})
}

func wantOutcome(t *testing.T, got Result, code ResultCode, state TransferState, reason Reason) {
	t.Helper()
	if got.Code != code || got.State != state || got.Reason != reason {
		t.Fatalf("got %s %s %s, want %s %s %s", got.Code, got.State, got.Reason, code, state, reason)
	}
}

func (m *machine) wantCommitted(t *testing.T, op Operation) {
	t.Helper()
	wantOutcome(t, m.send(op, 0), ResultState, Committed, ReasonNone)
}

const dollar shard.Currency = 'U' | 'S'<<8 | 'D'<<16

func inDollars(r Record) Record { return edit(r, func(x *Transfer) { x.Currency = dollar }) }

func TestRefundsNeverExceedThePayment(t *testing.T) {
	m := open(1, 1000)
	payment := Link(testRecord(1, 1, 2, 100), testRecord(1, 2, shard.Fees, 3)).WithText("order")
	m.wantCommitted(t, payment) // stored before the upgrade
	first := mustRefund(t, 2, payment, 60).WithText("damaged")
	wantOutcome(t, m.send(first, 0), ResultNoEffect, None, ReasonBadFlags)
	m.raiseToFacts()
	m.wantCommitted(t, first)
	m.wantCommitted(t, first) // a retry
	second := mustRefund(t, 3, payment, 60, 1)
	for range 2 {
		got := m.send(second, 0)
		wantOutcome(t, got, ResultState, Aborted, ReasonRefundExceeded)
		if got.Account != 2 || got.Available != Units(40) {
			t.Errorf("refused for account %d with %s left, want 2 and 40", got.Account, got.Available)
		}
	}
	m.wantCommitted(t, mustRefund(t, 4, payment, 40, 3).AsReversal())
	wantOutcome(t, m.send(mustRefund(t, 5, payment, 0, 1), 0), ResultState, Aborted, ReasonRefundExceeded)
	wantAccount(t, m.State, 1, 1000, 1000, 0, 0)
	wantAccount(t, m.State, 2, 1000, 1000, 0, 0)

	lines, _, err := m.Statement(1, 0, nil, 10)
	if err != nil || lines[1].RefundOf != payment.ID() || lines[1].Amount != Units(60) || len(lines[1].Parts) != 1 || !lines[2].RefundOf.IsZero() {
		t.Errorf("statement: %+v, %v", lines, err)
	}
	m.do(Command{Kind: CmdChange, Changes: []Change{EraseText(first.ID())}})
	if o, _ := m.Lookup(first.ID()); o.Operation().Text() != "" || !o.Operation().Same(first) {
		t.Errorf("after erasing the text: %+v", o)
	}
	if n := replayed(t, m.State, m.RowCount()).State().RefundCount(payment.ID()); n != 2 {
		t.Errorf("a restored shard finds %d refunds, want 2", n)
	}
}

func TestFalseRefundsAreRefused(t *testing.T) {
	m := upgraded(1)
	payment := Link(testRecord(1, 1, 2, 100), testRecord(1, 2, 1, 90))
	refund, refused := mustRefund(t, 2, payment, 10), Operation{testRecord(3, 1, 2, 5000)}
	m.wantCommitted(t, payment)
	m.wantCommitted(t, refund)
	m.send(refused, 0)
	m.holdTwo(t, 4, 2)
	m.cancel(testID(5))
	for i, c := range []struct {
		name    string
		claimed Operation
		units   []uint64
		want    Reason
	}{
		{"more than the leg", payment, []uint64{0, 91}, ReasonRefundExceeded},
		{"more than the leg, with a net that fits", payment, []uint64{91, 90}, ReasonRefundExceeded},
		{"to another account", Operation{testRecord(1, 3, 2, 100)}, []uint64{1}, ReasonBadRefund},
		{"from another account", Operation{testRecord(1, 1, 3, 100)}, []uint64{1}, ReasonBadRefund},
		{"from the bank", Operation{testRecord(1, 1, shard.World, 100)}, []uint64{1}, ReasonBadRefund},
		{"in another currency", Operation{inDollars(payment[0])}, []uint64{1}, ReasonBadRefund},
		{"under another leg's number", payment[1:], []uint64{1}, ReasonBadRefund},
		{"a leg that does not exist", Link(payment[0], payment[1], payment[0]), []uint64{0, 0, 1}, ReasonBadRefund},
		{"a refund", refund.Parts(), []uint64{1}, ReasonNotRefundable},
		{"a hold", Operation{testRecord(4, 1, 2, 2)}, []uint64{1}, ReasonNotRefundable},
		{"a refused payment", refused, []uint64{1}, ReasonNoPayment},
		{"a cancelled id", Operation{testRecord(5, 1, 2, 9)}, []uint64{1}, ReasonNoPayment},
		{"an unknown id", Operation{testRecord(6, 1, 2, 9)}, []uint64{1}, ReasonNoPayment},
	} {
		t.Run(c.name, func(t *testing.T) {
			wantOutcome(t, m.send(mustRefund(t, uint64(100+i), c.claimed, c.units...), 0), ResultState, Aborted, c.want)
		})
	}
	m.wantReplayable(t)
}

func TestMalformedRefunds(t *testing.T) {
	payment := Link(testRecord(1, 1, 2, 100), testRecord(1, 1, 3, 100))
	good := mustRefund(t, 2, payment, 1, 1)
	for at := range RecordSize { // every byte of the link is checked, or changes the digest
		op := slices.Clone(good)
		op[2][at] ^= 2
		if op.Digest() == good.Digest() || op.Same(good) || at >= 16 && Check(op) == ReasonNone {
			t.Errorf("byte %d of the link can be changed", at)
		}
	}
	part := func(change func(*Transfer)) Operation { return Link(good[0], edit(good[1], change), good[2]) }
	own := slices.Clone(good)
	own[2].SetID(good.ID())
	for name, op := range map[string]Operation{
		"only a link":        Link(good[2]),
		"a link first":       Link(good[2], good[0], good[1]),
		"two links":          Link(good[0], good[1], good[2], good[2]),
		"a part is missing":  Link(good[0], good[2]),
		"text before a link": Link(append(Link(good[0], good[1]).WithText("x"), good[2])...),
		"its own payment":    own,
		"a capture":          part(func(x *Transfer) { x.Kind, x.UserData = KindCapture, 1 }),
		"everything":         part(func(x *Transfer) { x.All = true }),
		"within the bank":    part(func(x *Transfer) { x.Debit, x.Credit = shard.Fees, shard.World }),
	} {
		if Check(op) == ReasonNone {
			t.Errorf("%s is accepted", name)
		}
	}
	if good.IsReversal() || !good.AsReversal().IsReversal() || good.Same(good.AsReversal()) || good.Level() != LevelFacts {
		t.Error("the mark of a reversal or the level is wrong")
	}
}

func TestExchangesAreReversedWhole(t *testing.T) {
	m := upgraded(1)
	name := "b"
	for m.do(Command{Kind: CmdChange, Changes: []Change{Opening{Name: name, Currency: dollar}.Change()}}).Code != ResultChanged {
		name += "b" // until the name belongs to this shard
	}
	dollars, _ := m.Find(name)
	exchange := Link(testRecord(1, 1, shard.Exchange, 10), inDollars(testRecord(1, shard.Exchange, dollars.Number, 11)),
		testRecord(1, shard.Exchange, shard.Fees, 1))
	m.wantCommitted(t, exchange)
	for _, amounts := range [][]Amount{{Units(10)}, {Units(10), Units(10)}} {
		if _, reason := NewRefund(testID(2), exchange, amounts); reason != ReasonPartialExchange {
			t.Errorf("a refund of %v: %s", amounts, reason)
		}
	}
	wantOutcome(t, m.send(mustRefund(t, 2, exchange[:1], 10), 0), ResultState, Aborted, ReasonPartialExchange)
	m.wantCommitted(t, mustRefund(t, 3, exchange, 10, 11))
	wantOutcome(t, m.send(mustRefund(t, 4, exchange, 10, 11), 0), ResultState, Aborted, ReasonRefundExceeded)
}

func TestRefundsOfCapturesAndOfEverything(t *testing.T) {
	m := upgraded(1)
	capture := Operation{edit(m.holdTwo(t, 1, 2), func(x *Transfer) { x.Amount = Units(1) })}
	m.wantCommitted(t, capture)
	m.wantCommitted(t, mustRefund(t, 2, capture, 1))
	if h, _ := m.Hold(testID(1)); h.Rest != Units(1) {
		t.Errorf("the hold has %s left after the refund, want 1", h.Rest)
	}
	wantAccount(t, m.State, 1, 1000, 999, 0, 0)

	request := Operation{Transfer{ID: testID(3), Debit: 3, Credit: 4, All: true}.Record()}
	m.wantCommitted(t, request)
	wantOutcome(t, m.send(mustRefund(t, 4, request, 1001), 0), ResultState, Aborted, ReasonRefundExceeded)
	m.wantCommitted(t, mustRefund(t, 5, request, 1000))
}

func TestFinalRefundIsAlwaysAllowed(t *testing.T) {
	m := upgraded(1)
	payment := Link(testRecord(1, 1, 2, 500), testRecord(1, 1, 3, 7))
	m.wantCommitted(t, payment)
	for id := range uint64(MaxPartialRefunds) {
		m.wantCommitted(t, mustRefund(t, 10+id, payment, 1))
	}
	wantOutcome(t, m.send(mustRefund(t, 2, payment, 1), 0), ResultState, Aborted, ReasonTooManyRefunds)
	wantOutcome(t, m.send(mustRefund(t, 3, payment, 400, 6), 0), ResultState, Aborted, ReasonTooManyRefunds)
	m.wantCommitted(t, mustRefund(t, 4, payment, 400))
	m.wantCommitted(t, mustRefund(t, 5, payment, 0, 7))
}

func TestReversalOfTheLargestPayment(t *testing.T) {
	m := upgraded(1)
	var payment Operation
	var units []uint64
	for i := range shard.Account(MaxParts) {
		payment, units = append(payment, testRecord(1, 11, []shard.Account{shard.Fees, 1}[i%2], 5)), append(units, 5)
	}
	m.send(Link(payment...), 0)
	m.decideBy(payment, 2, FactCommitted)
	reversal := mustRefund(t, 2, payment, units...).WithText(string(slices.Repeat([]byte{'x'}, MaxText)))
	wantOutcome(t, m.send(reversal, 0), ResultState, Prepared, ReasonNone)
	m.State = viaCheckpoint(t, m.State)
	wantOutcome(t, m.send(mustRefund(t, 3, payment, 0, 1), 0), ResultDefer, None, ReasonRefundExceeded)
	m.decideBy(reversal, 2, FactCommitted)
	wantAccount(t, m.State, 1, 1000, 1000, 0, 0)
	if got := m.RefundsOf(payment.ID()); len(got) != 1 || !got[0].Operation.Same(reversal) {
		t.Errorf("refunds: %+v, want only the reversal", got)
	}
	m.wantReplayable(t)
}

func TestKeepersArePayerShards(t *testing.T) {
	// In the reversal, account 11 has a net of zero and shard 1 debits only @fees.
	payment := Link(testRecord(1, 1, shard.Fees, 5), testRecord(1, 1, 11, 5), testRecord(1, 11, 21, 5))
	all, _ := Route(testMap(), mustRefund(t, 2, payment, 5, 5, 5))
	last, _ := Route(testMap(), mustRefund(t, 3, payment, 0, 0, 5))
	if !all.Pays(1) || !all.Pays(2) || !all.Pays(3) || last.Pays(2) || !last.Pays(3) {
		t.Errorf("payers: %b of the reversal, %b of a refund of the last leg", all.payers, last.payers)
	}
}

func TestRefundWaitsForWhatIsPrepared(t *testing.T) {
	m := upgraded(1)
	payment := Operation{testRecord(1, 11, 1, 100)}
	m.send(payment, 0)
	first, second := mustRefund(t, 2, payment, 60), mustRefund(t, 3, payment, 60)
	wantOutcome(t, m.send(first, 0), ResultDefer, None, ReasonNoPayment)
	wantOutcome(t, m.send(mustRefund(t, 4, payment, 1), SettledFor(ReasonNoPayment)), ResultState, Aborted, ReasonNoPayment)
	m.decideBy(payment, 2, FactCommitted)
	wantOutcome(t, m.send(first, 0), ResultState, Prepared, ReasonNone)
	for _, settled := range []shard.Account{0, 1, SettledOnce, SettledFor(ReasonNoPayment)} {
		wantOutcome(t, m.send(second, settled), ResultDefer, None, ReasonRefundExceeded)
	}
	wantOutcome(t, m.send(mustRefund(t, 5, payment, 41), SettledFor(ReasonRefundExceeded)), ResultState, Aborted, ReasonRefundExceeded)
	m.decideBy(first, 2, FactAborted)
	wantOutcome(t, m.send(second, 0), ResultState, Prepared, ReasonNone)
}

func TestRefundsOfTwoPaymentsWithOneID(t *testing.T) {
	one, two := upgraded(1), upgraded(2)
	first, second := Operation{testRecord(1, 1, 2, 10)}, Operation{testRecord(1, 11, 12, 70)}
	one.wantCommitted(t, first)
	two.wantCommitted(t, second)
	// Neither keeper accepts the other payment's amount, or pays the other payment's payer.
	wantOutcome(t, one.send(mustRefund(t, 2, first, 70), 0), ResultState, Aborted, ReasonRefundExceeded)
	wantOutcome(t, two.send(mustRefund(t, 3, Operation{testRecord(1, 1, 12, 70)}, 70), 0), ResultState, Aborted, ReasonBadRefund)
	one.wantCommitted(t, mustRefund(t, 4, first, 10))
	two.wantCommitted(t, mustRefund(t, 5, second, 70))
}

// TestRefundsAgainstModel sends random refunds of one payment to the keeper of two of its three
// legs, and finishes them in any order, with checkpoints in between. A leg's keeper is the shard
// that tracks how much of the leg has been refunded.
func TestRefundsAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m, id := upgraded(1), uint64(1)
		payment := Link(testRecord(1, 11, 1, 9), testRecord(1, 2, shard.Fees, 9), testRecord(1, 1, 12, 9))
		m.send(payment, 0)
		m.decideBy(payment, 2, FactCommitted)
		// taken is the amount of each leg that committed and prepared refunds have used.
		var taken [3]uint64
		var prepared []Operation
		keeps := func(op Operation) bool { return op.RefundedLegs()[0] < 2 }
		t.Repeat(map[string]func(*rapid.T){
			"refund": func(t *rapid.T) {
				units := rapid.SliceOfN(rapid.Uint64Range(0, 6), 3, 3).Draw(t, "units")
				if slices.Max(units) == 0 {
					t.Skip()
				}
				id++
				op := mustRefund(t, id, payment, units...)
				got := m.send(op, 0)
				fits := taken[0]+units[0] <= 9 && taken[1]+units[1] <= 9
				if accepted := got.State == Prepared || got.State == Committed; accepted != fits ||
					(got.Code == ResultDefer) != (!fits && slices.ContainsFunc(prepared, keeps)) {
					t.Fatalf("%v after %v: %+v", units, taken, got)
				}
				if fits {
					taken[0], taken[1] = taken[0]+units[0], taken[1]+units[1]
				}
				if got.State == Prepared {
					prepared = append(prepared, op)
				}
			},
			"finish": func(t *rapid.T) {
				if len(prepared) == 0 {
					t.Skip()
				}
				i := rapid.IntRange(0, len(prepared)-1).Draw(t, "which")
				op, fact := prepared[i], rapid.SampledFrom([]Fact{FactCommitted, FactAborted, FactAborted}).Draw(t, "fact")
				m.decideBy(op, 2, fact)
				prepared = slices.Delete(prepared, i, i+1)
				for part, leg := range op.RefundedLegs() {
					taken[leg] -= op[part].amount().Lo * uint64(flag(fact == FactAborted))
				}
			},
			"checkpoint": func(t *rapid.T) {
				m.State = viaCheckpoint(t, m.State)
			},
		})
	})
}
