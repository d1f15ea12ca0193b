package ledger

import (
	"testing"

	"raftbank/internal/core/shard"
)

func (m *machine) raiseToCorrections() { m.do(changeCommand(RaiseLevel(LevelCorrections))) }

func TestCompanyPartIsRefundedOnceAfterTheUpgrade(t *testing.T) {
	m := upgraded(1)
	payment := Operation{testRecord(1, shard.World, shard.Fees, 95)}
	m.wantCommitted(t, payment)
	reversal := mustRefund(t, 2, payment, 95)
	wantOutcome(t, m.send(reversal, 0), ResultNoEffect, None, ReasonBadFlags)

	// Replicas of earlier releases store this reason for an ordinary refund that names such a payment.
	ordinary := mustRefund(t, 3, Operation{testRecord(1, 1, 2, 95)}, 1)
	wantOutcome(t, m.send(ordinary, 0), ResultState, Aborted, ReasonNotRefundable)

	m.raiseToCorrections()
	m.wantCommitted(t, reversal)
	wantOutcome(t, m.send(mustRefund(t, 4, payment, 1), 0), ResultState, Aborted, ReasonRefundExceeded)
	if n := replayed(t, m.State, m.RowCount()).State().RefundCount(payment.ID()); n != 1 {
		t.Errorf("a restored shard finds %d refunds, want 1", n)
	}
}

func TestCompanyPartHasOneKeeper(t *testing.T) {
	m := upgraded(1)
	m.raiseToCorrections()
	payment := Link(testRecord(1, shard.Fees, shard.World, 9), testRecord(1, 11, shard.Fees, 9), testRecord(1, 1, shard.Fees, 9))
	for _, units := range [][]uint64{{1}, {1, 1}, {1, 0, 1}, {1, 1, 1}} {
		route, _ := m.Route(mustRefund(t, 2, payment, units...))
		if route.Side(0, true) != 2 || route.Side(0, false) != 2 || !route.Pays(2) {
			t.Errorf("in a refund of %v, the company part is on %s, want C2", units, route.Side(0, true))
		}
	}

	// Shard 1 stores the payment too, but does not track the refunds of its company part.
	m.send(payment, 0)
	m.decideBy(payment, 2, FactCommitted)
	for i, claimed := range []Operation{Link(payment[0]), Link(payment[0], payment[2])} {
		wantOutcome(t, m.send(mustRefund(t, uint64(3+i), claimed, 9), 0), ResultState, Aborted, ReasonBadRefund)
	}
}

func TestMalformedCompanyRefunds(t *testing.T) {
	payment := Link(testRecord(1, 1, shard.Fees, 9), testRecord(1, shard.Fees, shard.World, 9))
	good := mustRefund(t, 2, payment, 1, 1)
	plain := func(x *Transfer) { x.Kind = KindTransfer }
	for name, op := range map[string]Operation{
		"one part without a link":   Link(good[0]),
		"parts without a link":      Link(good[0], good[1]),
		"behind a transfer":         Link(edit(good[0], plain), good[1]),
		"behind an ordinary refund": Link(edit(good[0], plain), good[1], good[2]),
		"with an ordinary part":     Link(good[0], edit(good[1], plain), good[2]),
		"with two anchors":          Link(good[0], edit(good[1], func(x *Transfer) { x.UserData++ }), good[2]),
	} {
		if Check(op) == ReasonNone {
			t.Errorf("%s is well-formed", name)
		}
	}
	if op := mustRefund(t, 2, payment, 1); op.Level() != LevelFacts || op[0].data() != 0 || good.Level() != LevelCorrections {
		t.Errorf("refunds without and with the company part need the levels %d and %d", op.Level(), good.Level())
	}
}

func TestCompanyPartsOfAnExchangeFollowTheRest(t *testing.T) {
	m := upgraded(1)
	m.raiseToCorrections()
	payment := Link(testRecord(1, 11, 1, 9), inDollars(testRecord(1, shard.Exchange, shard.World, 8)), inDollars(testRecord(1, shard.Exchange, shard.Fees, 2)))
	for _, units := range [][3]uint64{{9, 8, 0}, {9, 8, 1}, {0, 8, 0}, {0, 7, 2}} {
		if _, no := NewRefund(testID(2), payment, []Amount{Units(units[0]), Units(units[1]), Units(units[2])}); no != ReasonPartialExchange {
			t.Errorf("a refund of %v: %s", units, no)
		}
	}
	m.send(payment, 0)
	m.decideBy(payment, 2, FactCommitted)
	wantOutcome(t, m.send(mustRefund(t, 2, payment, 0, 8, 2), 0), ResultState, Aborted, ReasonPartialExchange)

	rest, company := mustRefund(t, 3, payment, 9), mustRefund(t, 4, payment, 0, 8, 2)
	wantOutcome(t, m.send(rest, 0), ResultState, Prepared, ReasonNone)
	wantOutcome(t, m.send(company, 0), ResultDefer, None, ReasonPartialExchange)
	for end, want := range map[TransferState]Reason{Committed: ReasonNone, Aborted: ReasonPartialExchange} {
		tally := m.TallyFor(company)
		tally.Finish(rest, end)
		if got := tally.Refusal(); got != want {
			t.Errorf("when the rest is %s: got %s, want %s", end, got, want)
		}
	}
	m.decideBy(rest, 2, FactCommitted)
	m.wantCommitted(t, company)
}
